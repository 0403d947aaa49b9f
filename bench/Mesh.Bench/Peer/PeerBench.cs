using System.Text.Json;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>The mesh with one expert beside llama-server with the same model: what people compare first.</summary>
internal static class PeerBench
{
    public const string Variable = "MESH_PEER";

    public const string Help = """
        Each server runs alone with its defaults, except that llama-server's context window is limited to the mesh's 8,192 tokens. Tokens per second include the prompt.
        The mesh is `mesh serve`. It is also started with plain `dotnet run`, and llama-server with n-gram drafting. Figures are medians of the rounds, with the lowest and highest.
        It needs llama-server on the PATH, or the command that starts it in MESH_PEER.
        rounds: 1 to 50, default 5. model: GGUF files; default MESH_BENCH_MODEL, else SmolLM2 and llama-1b.
        llama-1b, llama-8b, qwen-0.6b, qwen-4b, qwen35-2b (hybrid) and gemma3-1b (sliding window) name random weights of that shape.
        They need the files of tests/fetch.
        --quick: only the start, the first and the warm speed, and the first token after a rest. It takes the mesh as last built.
        --gpu: all layers on the GPU on both sides. It needs a llama-server that is built for the GPU.
        """;

    private const string Mesh = "mesh", Peer = "llama-server", PlainRun = "plain `dotnet run`", Drafting = "llama-server drafts n-grams";

    private static readonly string[] Shapes = ["llama-1b", "llama-8b", "qwen-0.6b", "qwen-4b", RandomModel.Hybrid, RandomModel.Sliding];
    private static readonly string[] Run = ["dotnet", "run", "--project", "AppHost"];

    private static readonly Row[] Rows =
    [
        new(UserRound.Known, "1.3 times", (ours, theirs) => ours <= 1.3 * theirs),
        new(UserRound.Rested, "10 ms more", (ours, theirs) => ours <= theirs + 10),
        new(UserRound.Warm, "0.97", (ours, theirs) => ours >= 0.97 * theirs),
        new(UserRound.Cold, "0.95", (ours, theirs) => ours >= 0.95 * theirs),
        new(UserRound.Cold, Ours: PlainRun),
        new(UserRound.Tenth, "0.95", (ours, theirs) => ours >= 0.95 * theirs),
        new(UserRound.TenthRead, "no more", (ours, theirs) => ours <= theirs),
        new(UserRound.Eight, "0.9", (ours, theirs) => ours >= 0.9 * theirs),
        new(UserRound.Rewrite, "1.3", (ours, theirs) => ours >= 1.3 * theirs),
        new(UserRound.Rewrite, Theirs: Drafting),
        new(UserRound.Code, "1.3", (ours, theirs) => ours >= 1.3 * theirs),
        new(UserRound.Code, Theirs: Drafting),
        new(UserRound.Start, "1.5 s more", (ours, theirs) => ours <= theirs + 1.5),
        new(UserRound.Start, Ours: PlainRun),
        new(UserRound.Memory, "150 MB more", (ours, theirs) => ours <= theirs + 150),
        new(UserRound.Idle, "0.3", (ours, _) => ours <= 0.3),
    ];

    public static string Command => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } command ? command : "llama-server";

    private sealed record Row(string Figure, string? Bound = null, Func<double, double, bool>? IsMet = null, string Ours = Mesh, string Theirs = Peer);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (gpu, isQuick) = (arguments.Contains("--gpu"), arguments.Contains("--quick"));
        arguments = [.. arguments.Where(a => a is not ("--gpu" or "--quick"))];
        var rounds = arguments.Number(0, "rounds", 1, 50, 5);
        var models = new List<string>();
        var isNamed = Environment.GetEnvironmentVariable(Models.Variable) is { Length: > 0 };
        foreach (var name in arguments.Length > 1 ? arguments[1..] : isNamed ? [Models.Larger] : [Models.Larger, Shapes[0]])
            models.Add(await ModelAsync(name));
        await PeerServer.CheckAsync(Command);
        if (gpu)
            await PeerGpu.CheckAsync(Command);
        if (!isQuick)
        {
            await Server.BuildAsync();
            await Server.BuildAsync("AppHost");
        }
        foreach (var model in models)
            Print(model, rounds, await MeasureAsync(model, rounds, gpu, isQuick));
        return 0;
    }

    /// <param name="name">A file, or a size for random weights.</param>
    public static async Task<string> ModelAsync(string name) => Shapes.Contains(name) ? await FullSize.MakeAsync(name) : Arguments.File(name);

    private static async Task<ILookup<(string Side, string Figure), double>> MeasureAsync(string model, int rounds, bool gpu, bool isQuick)
    {
        var figures = new List<(string Side, string Figure, double Value)>();
        var isTrained = Path.GetDirectoryName(model) != FullSize.Folder;
        var catalogue = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { new { path = model, gpuLayers = gpu ? -1 : 0 } } }));
        try
        {
            for (var round = 1; round <= rounds; round++)
            {
                Progress.Say($"{Path.GetFileName(model)}: round {round} of {rounds}");
                await TurnAsync(Mesh, Server.Mesh, user => UseAsync(user, Server.Settling));
                await TurnAsync(Peer, port => PeerServer.CommandOf(Command, model, port, gpu), user => UseAsync(user, TimeSpan.Zero));
                if (isQuick)
                    continue;
                if (isTrained)
                    await TurnAsync(Drafting, port => [.. PeerServer.CommandOf(Command, model, port, gpu), "--spec-default"], user => user.RewriteAsync());
                await TurnAsync(PlainRun, _ => Run, _ => Task.CompletedTask);
            }
            return figures.ToLookup(f => (f.Side, f.Figure), f => f.Value);
        }
        finally
        {
            File.Delete(catalogue);
        }

        async Task UseAsync(UserRound user, TimeSpan settling)
        {
            await user.WarmAsync(settling);
            if (!isQuick)
                await user.UseAsync(isTrained);
        }

        async Task TurnAsync(string side, Func<int, string[]> command, Func<UserRound, Task> use)
        {
            // Both find the file in the system's cache.
            await using (var file = File.OpenRead(model))
                await file.CopyToAsync(Stream.Null);
            await using var server = new Server(command, catalogue);
            var user = new UserRound(server, new FileInfo(model).Length, (figure, value) => figures.Add((side, figure, value)));
            await user.StartAsync();
            await use(user);
        }
    }

    private static void Print(string model, int rounds, ILookup<(string Side, string Figure), double> figures)
    {
        Console.WriteLine($"| {Path.GetFileName(model)}, {rounds} round{(rounds > 1 ? "s" : "")} | mesh | llama-server | ratio | target |\n| --- | --- | --- | --- | --- |");
        foreach (var row in Rows.Where(row => figures.Contains((row.Ours, row.Figure))))
        {
            var (ours, theirs) = (figures[(row.Ours, row.Figure)].ToArray(), figures[(row.Theirs, row.Figure)].ToArray());
            var name = string.Join("; ", new[] { row.Figure, row.Ours, row.Theirs }.Except([Mesh, Peer]));
            var ratio = row.Figure == UserRound.Idle ? "" : $"{ours.Median() / theirs.Median():0.00}";
            var verdict = row.IsMet is null ? "" : $"{row.Bound}: {(row.IsMet(ours.Median(), theirs.Median()) ? "met" : "missed")}";
            Console.WriteLine($"| {name} | {Spread(ours)} | {Spread(theirs)} | {ratio} | {verdict} |");
        }
        Console.WriteLine();
    }

    public static string Spread(double[] values)
    {
        var format = values.Median() < 50 ? "0.0" : "0";
        return values.Median().ToString(format) + (values.Length > 1 ? $" ({values.Min().ToString(format)} to {values.Max().ToString(format)})" : "");
    }
}
