using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>What speculation gains and costs. Each answer is asked for with and without it, one right after the other, so the machine's speed cancels out.</summary>
internal static class SpeculationBench
{
    public const string Help = """
        Asks a mesh for each answer of 96 tokens with and without drafts, one right after the other. The prompts are cached, so only generation is timed.
        rounds: 1 to 100, default 9. models: GGUF or catalogue files; default MESH_BENCH_MODEL and the bundled models. Target: free writing loses at most 3 %.
        For each GGUF file, it then has the mesh and llama-server rewrite a file in turns, with a `prediction`. Target: a ratio of 3.
        --no-build takes the mesh as last built.
        """;

    private const int Tokens = 96;
    private const string NoBuild = "--no-build";

    private static readonly (string Name, Func<int, string> Prompt)[] Tasks =
        [("free writing", n => $"Write about day {n}."), ("rewriting a given text", UserRound.TextPrompt), ("asked to rewrite code", UserRound.CodePrompt)];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var isBuilt = arguments.Contains(NoBuild);
        arguments = [.. arguments.Where(word => word != NoBuild)];
        var rounds = arguments.Number(0, "rounds", 1, 100, 9);
        string[] catalogues = arguments.Length > 1 ? [.. arguments[1..].Select(Arguments.File)] : [Models.Larger, Models.Bundled];
        string[] files = [.. catalogues.Where(models => models.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))];
        if (files.Length > 0)
            await PeerServer.CheckAsync(PeerServer.Command);
        if (!isBuilt)
            await Server.BuildAsync();
        Console.WriteLine("| models | task | with, t/s | without, t/s | ratio (quartiles) |\n| --- | --- | --- | --- | --- |");
        foreach (var models in catalogues)
        {
            await using var server = new Server(Server.Mesh, models);
            await server.FirstAnswerAsync();
            await Task.Delay(Server.Settling);
            foreach (var (name, prompt) in Tasks)
                Console.WriteLine($"| {Path.GetFileName(models)} | {name} | {await CompareAsync(server, prompt, rounds)} |");
        }
        foreach (var file in files)
            await PredictionRounds.RunAsync(file, rounds);
        return 0;
    }

    private static async Task<string> CompareAsync(Server server, Func<int, string> prompt, int rounds)
    {
        var (with, without) = (new List<double>(), new List<double>());
        for (var n = 0; n < rounds; n++)
        {
            await server.AskAsync(prompt(n), 1);
            foreach (var drafts in new[] { n % 2 == 0, n % 2 != 0 })
                (drafts ? with : without).Add(Tokens / await server.AskAsync(prompt(n), Tokens, drafts: drafts));
        }
        var ratios = with.Zip(without, (a, b) => a / b).Order().ToList();
        return $"{with.Median():0} | {without.Median():0} | {ratios.Median():0.00} ({ratios[rounds / 4]:0.00} to {ratios[^(1 + rounds / 4)]:0.00})";
    }
}
