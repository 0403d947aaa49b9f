using System.Text.Json;
using Mesh.Bench.Running;
using Mesh.Testing.Models;

namespace Mesh.Bench.Peer;

/// <summary>The first token after an image, with a model and a projector of real size.</summary>
internal static class ImageBench
{
    public const string Help = """
        A Qwen3.5 of 2 billion parameters with a projector of 24 layers, both with random weights, reads images of 640 by 480 pixels (300 tokens).
        In each round the mesh and llama-server are started anew, each alone. The mesh loads the projector with the first image, and llama-server at its start.
        Figures are medians of the rounds, with the lowest and highest. It needs llama-server, as `peer` does, and numpy.
        rounds: 1 to 50, default 3.
        """;

    private const int Tokens = 32;
    private static readonly string[] Waits = ["first image", "another image", "a later turn about it"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (rounds, model) = (arguments.Number(0, "rounds", 1, 50, 3), await FullSize.ModelAsync(FullSize.Hybrid));
        await PeerServer.CheckAsync(PeerServer.Command);
        await Server.BuildAsync();
        var folder = Directory.CreateTempSubdirectory("mesh-bench-");
        try
        {
            var (projector, catalogue) = (await MakeProjectorAsync(folder.FullName), Path.Combine(folder.FullName, "models.json"));
            await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { new { name = "seeing", path = model, projector } } }));
            var (ours, theirs) = (new List<double[]>(), new List<double[]>());
            for (var round = 1; round <= rounds; round++)
            {
                Progress.Say($"round {round} of {rounds}");
                ours.Add(await MeasureAsync(Server.Mesh, catalogue));
                theirs.Add(await MeasureAsync(port => [.. PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), "--mmproj", projector], ""));
            }
            Console.WriteLine($"| {rounds} rounds | mesh | llama-server | ratio | target |\n| --- | --- | --- | --- | --- |");
            foreach (var (i, wait) in Waits.Index())
                Print(i, $"{wait}, s to the first token", "at most 1.2", ratio => ratio <= 1.2);
            Print(Waits.Length, "text afterwards, tokens/s", "at least 0.95", ratio => ratio >= 0.95);
            Print(Waits.Length + 1, "private memory afterwards, MB", "at most 1.2", ratio => ratio <= 1.2);
            return 0;

            void Print(int i, string figure, string target, Func<double, bool> isMet) =>
                SwitchBench.Print(figure, [.. ours.Select(round => round[i])], [.. theirs.Select(round => round[i])], target, isMet);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task<double[]> MeasureAsync(Func<int, string[]> command, string catalogue)
    {
        await using var server = await SwitchBench.StartAsync(command, catalogue);
        return
        [
            await WaitAsync(Question(1)),
            await WaitAsync(Question(2)),
            await WaitAsync(Question(2), ("assistant", "A heron."), ("user", "Where does it stand?")),
            Tokens / await server.AskAsync("Tell a story.", Tokens, drafts: false),
            server.Use().Megabytes,
        ];

        async Task<double> WaitAsync(params (string, object)[] conversation) => (await server.AskAsync<object>(conversation, 1)).Seconds;

        static (string, object) Question(int seed) => ("user", new[] { NoiseImage.Part(640, 480, seed), new { type = "text", text = "What is in this picture?" } });
    }

    private static async Task<string> MakeProjectorAsync(string folder)
    {
        var path = Path.Combine(folder, "mmproj.gguf");
        using var script = Server.Start([Path.Combine(Models.Root, "tests", "Mesh.Testing", "Models", "projector"), "qwen3vl-full", "2048", path], []);
        var errors = await script.StandardError.ReadToEndAsync();
        await script.WaitForExitAsync();
        return script.ExitCode == 0 ? path : throw new BenchException($"The projector was not made: {errors}");
    }
}
