using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>The speed of the mesh with one model beside llama-server's, and beside the machine's limit.</summary>
internal static class PeerBench
{
    public const string Help = $"""
        Both servers have their defaults, and llama-server a context of 8,192 tokens. One is asked while the other idles.
        Tokens are drawn at temperature 1, because a model that repeats itself would flatter drafts.
        write, three, eight: so many users at once get 48 tokens each.
        read, read-long: the first token after 2,000 or 12,000 new characters.
        attach: the first token of a question about a file of 12,000 characters, after a pause in which the mesh has read the file ahead.
        write-deep: 48 tokens after 12,000 cached characters. session: four calls of a coding agent.
        cold: each server alone; the time from its start to a token, the first answer, and its memory.
        The limit is the time that the weights' bytes need at the memory's bandwidth, or their multiply-adds at the peak of the 8-bit
        multipliers, whichever is longer for a batch. Attention is not counted. It is measured only on x64 with AVX2, without --gpu.
        {TurnOptions.Help}
        """;

    private const string Cold = "cold";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var options = await TurnOptions.PrepareAsync(arguments, [.. Workload.All.Select(load => load.Name), Cold]);
        foreach (var model in options.Models)
        {
            using var catalogue = new CatalogueFile(options.UsesGpu, model);
            Func<Server> mesh = () => new(Server.Mesh, catalogue.Path);
            Func<Server> peer = () => new(port => PeerServer.CommandOf(PeerServer.Command, model, port, options.UsesGpu), "");
            if (Workload.All.Where(load => options.Includes(load.Name)).ToArray() is [_, ..] loads)
                await WarmAsync(model, loads, options, mesh, peer);
            if (options.Includes(Cold))
                await ColdAsync(model, options.Pairs ?? 3, mesh, peer);
        }
        return 0;
    }

    private static async Task WarmAsync(string model, Workload[] loads, TurnOptions options, Func<Server> startMesh, Func<Server> startPeer)
    {
        await using var mesh = startMesh();
        await using var peer = startPeer();
        foreach (var server in (Server[])[mesh, peer])
            await server.FirstAnswerAsync(() => Workload.AnswerAsync(server, tokens: 32));
        await Task.Delay(Server.Settling);
        var cost = new ModelCost(model);
        Pairs.PrintHead(Path.GetFileName(model), "mesh, tokens/s", "llama-server, tokens/s", "mesh, % of the limit",
            "llama-server, % of the limit", "memory, GB/s", "multipliers, GMAC/s");
        foreach (var load in loads)
        {
            // The machine drifts, so each measure has its own limit.
            var limit = options.UsesGpu ? null : MachineLimit.Measure();
            var pairs = await Pairs.RunAsync(load.Name, options.Pairs ?? load.Pairs, mesh, peer, load.RunAsync);
            var (ours, theirs) = pairs.Medians(work => work.Tokens / work.Seconds);
            var shares = pairs.Medians(work => limit is null ? double.NaN : 100 * cost.MinSeconds(work, limit) / work.Seconds);
            pairs.Print($"{load.Name}, s", work => work.Seconds,
                ours, theirs, shares.Mesh, shares.Peer, limit?.BytesPerSecond / 1e9, limit?.ProductsPerSecond / 1e9);
        }
        Console.WriteLine();
    }

    private static async Task ColdAsync(string model, int count, Func<Server> startMesh, Func<Server> startPeer)
    {
        var pairs = await Pairs.RunAsync(Cold, count, (Start: startMesh, Server.Settling), (Start: startPeer, Settling: TimeSpan.Zero),
            (side, _) => UserRound.RunAsync(model, side.Start, side.Settling));
        Pairs.PrintHead($"{Path.GetFileName(model)}, each alone");
        pairs.Print("from the start to a token, s", round => round.StartSeconds);
        pairs.Print("a token of the first answer, ms", round => 1000 * round.TokenSeconds);
        pairs.Print("resident memory, MB", round => round.ResidentMegabytes);
        pairs.Print("the same without mapped files, MB", round => round.PrivateMegabytes);
        Console.WriteLine();
    }
}
