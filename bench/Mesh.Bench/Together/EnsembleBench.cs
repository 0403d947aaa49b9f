using System.Text.Json;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Together;

/// <summary>Experts that answer together on one machine, against what its cores can decode.</summary>
internal static class EnsembleBench
{
    public const string Help = """
        Starts AppHost with four experts on one file and K = 4, and asks for one text at a time. In turns with it, four bare loops run at once, with a thread each.
        rounds: 1 to 50, default 5. model: a GGUF file; default MESH_BENCH_MODEL. Target: the text gets 0.75 of the tokens per second of one loop.
        """;

    private const int Experts = 4, Tokens = 192;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var rounds = arguments.Number(0, "rounds", 1, 50, 5);
        var model = Arguments.File(arguments.Length > 1 ? arguments[1] : Models.Larger);
        var catalogue = Path.GetTempFileName() + ".json";
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = Enumerable.Range(1, Experts).Select(n => new { name = $"e{n}", path = model }) }));
        var loops = Enumerable.Range(0, Experts).Select(_ => new BareLoop(model, threads: 1)).ToArray();
        try
        {
            await using var mesh = await LiveMesh.StartAsync("embedded", $"--Mesh:Models={catalogue}");
            await LiveMesh.EventuallyAsync(async () => (await mesh.ExpertsAsync()).All(LiveMesh.IsReady), "the experts are ready");
            await mesh.HealthyAsync("governance");
            var vocabulary = (await mesh.ExpertsAsync())[0].GetProperty("model").GetProperty("vocabulary_size").GetInt32();
            var load = new TextLoad(mesh.Router, vocabulary, seed: 0);
            await load.TokensPerSecondAsync(Tokens);   // after it nothing is done for the first time
            var (together, bare) = (new List<double>(), new List<double>());
            for (var round = 0; round < rounds; round++)
            {
                Progress.Say($"round {round + 1} of {rounds}");
                together.Add(await load.TokensPerSecondAsync(Tokens));
                bare.Add((await Task.WhenAll(loops.Select(loop => Task.Factory.StartNew(() => loop.TokensPerSecond(Tokens), TaskCreationOptions.LongRunning)))).Average());
            }
            var ratio = together.Zip(bare, (t, b) => t / b).Median();
            Console.WriteLine($"| model | K = {Experts}, t/s | {Experts} bare loops at once, t/s of each | ratio |\n| --- | --- | --- | --- |");
            Console.WriteLine($"| {Path.GetFileName(model)} | {together.Median():0} | {bare.Median():0} | {ratio:0.00} |");
            Target.AtLeast($"{Path.GetFileName(model)}, K = {Experts}", 0.75, ratio);
            Target.Print();
            return 0;
        }
        finally
        {
            Array.ForEach(loops, loop => loop.Dispose());
            File.Delete(catalogue);
        }
    }
}
