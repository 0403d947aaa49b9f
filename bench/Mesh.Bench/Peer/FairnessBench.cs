using Mesh.Bench.Running;
using Mesh.Platform.Keys;

namespace Mesh.Bench.Peer;

/// <summary>How long one key waits while another floods the server, beside llama-server.</summary>
internal static class FairnessBench
{
    public const string Help = """
        Each server runs alone on the CPU, once, with MESH_BENCH_MODEL and its defaults. llama-server gets the mesh's 16 slots.
        One key sends all its requests at once. A second key asks a short question every 2 seconds, 8 in all, and gets 16 tokens for each.
        Its time runs from the request to the first text. The throughput counts both keys' answers, until the last one ends.
        It needs llama-server on the PATH, or the command that starts it in MESH_PEER.
        --requests: of the flood, 1 to 500, default 48. --tokens: their mean length, 2 to 250, default 200; each has half to one and a half times that.
        --no-build: takes the mesh as last built.
        Target: at most 0.1 of llama-server's median time to the first token, and at least 0.95 of its throughput.
        """;

    private const string NoBuild = "--no-build", Requests = "--requests", Tokens = "--tokens";

    /// <summary>The default of <c>Mesh__Router__MaxConcurrent</c>.</summary>
    private const int Slots = 16;

    public static async Task<int> RunAsync(string[] arguments)
    {
        string[] options = [.. arguments.Where(word => word != NoBuild)];
        if (options.Chunk(2).FirstOrDefault(pair => pair is not [Requests or Tokens, _]) is { } wrong)
            throw new BenchException($"'{wrong[0]}' is no option with a number; give {Requests} N, {Tokens} N or {NoBuild}.");
        var (flood, model) = (new Flood(Number(Requests, 1, 500, 48), Number(Tokens, 2, 250, 200)), Models.Larger);
        await PeerServer.CheckAsync(PeerServer.Command);
        if (!arguments.Contains(NoBuild))
            await Server.BuildAsync();
        Print(model, await MeasureAsync(flood, model, isMesh: true), await MeasureAsync(flood, model, isMesh: false));
        return 0;

        int Number(string name, int least, int most, int otherwise) =>
            Array.IndexOf(options, name) is >= 0 and var at ? options.Number(at + 1, name, least, most, otherwise) : otherwise;
    }

    private static async Task<Flood.Figures> MeasureAsync(Flood flood, string model, bool isMesh)
    {
        Progress.Say(isMesh ? "mesh" : "llama-server");
        var folder = Directory.CreateTempSubdirectory("mesh-bench-");
        try
        {
            var keys = Path.Combine(folder.FullName, "keys");
            var (script, person) = (new ApiKeyFile(keys).Add("script", ApiKeyRole.User), new ApiKeyFile(keys).Add("person", ApiKeyRole.User));
            await using var server = new Server(port => isMesh
                ? [.. Server.Mesh(port), "--Mesh:Gpu=off", $"--Mesh:ApiKeysFile={keys}"]
                : [.. PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), "-np", $"{Slots}"], model);
            server.Client.DefaultRequestHeaders.Authorization = new("Bearer", script);
            await server.FirstAnswerAsync();
            if (isMesh)
                await Task.Delay(Server.Settling);
            return await flood.RunAsync(server.Client, person);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static void Print(string model, Flood.Figures ours, Flood.Figures theirs)
    {
        Console.WriteLine($"| {Path.GetFileName(model)} | mesh | llama-server | ratio | target |\n| --- | ---: | ---: | ---: | --- |");
        Row("the second key's first token, median, s", one => one.Waits.Median(), ("at most 0.1", ratio => ratio <= 0.1));
        Row("the second key's first token, worst, s", one => one.Waits.Max());
        Row("tokens/s of both keys", one => one.Tokens / one.Seconds, ("at least 0.95", ratio => ratio >= 0.95));
        Row("questions asked during the flood", one => one.Waits.Count);
        Row("until the last answer, s", one => one.Seconds);

        void Row(string what, Func<Flood.Figures, double> figure, (string Text, Predicate<double> IsMet)? target = null)
        {
            var ratio = figure(ours) / figure(theirs);
            var verdict = target is var (text, isMet) ? $"{text}: {(isMet(ratio) ? "met" : "missed")}" : "";
            Console.WriteLine($"| {what} | {figure(ours):0.##} | {figure(theirs):0.##} | {ratio:0.000} | {verdict} |");
        }
    }
}
