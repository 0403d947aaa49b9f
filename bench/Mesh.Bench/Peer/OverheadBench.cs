using System.Diagnostics;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>What the mesh adds to llama.cpp on one machine, beside what llama-server adds.</summary>
internal static class OverheadBench
{
    public const string Help = """
        mesh serve and llama-server run in turns, each alone and with its defaults. Figures are medians over the rounds.
        tokens: a model that costs next to nothing but has Qwen's vocabulary, so that only the server's own time shows, as on a fast GPU.
        start: the first answer after a start and later ones, of MESH_BENCH_MODEL.
        users: answers of 56 tokens at once, of a Llama 1B with random weights.
        rounds: 1 to 9, default 3. part: tokens, start or users; default all. tokens and users need the files of tests/fetch.
        """;

    private const string Sampled = """{"temperature":0.7,"top_k":20,"top_p":0.8,"min_p":0}""";
    private const string LongText = """
        {"type":"object","properties":{"text":{"type":"string","minLength":1500}},"required":["text"],"additionalProperties":false}
        """;

    private static readonly string[] Parts = ["tokens", "start", "users"];
    private static readonly string[] Words = "river stone cloud market window letter garden engine paper winter table music".Split(' ');

    private delegate Task Measure(HttpClient client, Action<string, double> add);

    public static async Task<int> RunAsync(string[] args)
    {
        var (rounds, parts, table) = (args.Number(0, "rounds", 1, 9, 3), args.Length > 1 ? args[1..] : Parts, new Comparison());
        if (parts.Except(Parts).FirstOrDefault() is { } unknown)
            throw new BenchException($"'{unknown}' is no part; give {string.Join(", ", Parts)}.");
        await PeerServer.CheckAsync(PeerBench.Command);
        await Server.BuildAsync();
        foreach (var part in parts)
        {
            (string Model, Measure Run) work = part switch
            {
                "tokens" => (Arguments.File(Path.Combine(Models.Fetched, "families", "models", "qwen3.gguf")), TokensAsync),
                "start" => (Models.Larger, StartAsync),
                _ => (await FullSize.MakeAsync("llama-1b"), UsersAsync),
            };
            foreach (var isMesh in Enumerable.Range(0, 2 * rounds).Select(run => run % 2 == 0))
            {
                await using var server = new Server(
                    isMesh ? Server.Mesh : port => PeerServer.CommandOf(PeerBench.Command, work.Model, port, gpu: false), work.Model);
                await server.FirstAnswerAsync();
                if (isMesh && part == "users")
                    await Task.Delay(Server.Settling);
                await work.Run(server.Client, (what, value) => table.Add(what, isMesh, value));
            }
        }
        table.Print();
        return 0;
    }

    private static async Task TokensAsync(HttpClient client, Action<string, double> add)
    {
        await MillisecondsAsync(5, i => [$"Day {i}"], 200);
        await Task.Delay(Server.Settling);
        await MillisecondsAsync(5, i => [$"Day {i}"], 200);
        add("a token, ms", await MillisecondsAsync(5, i => [$"Day {i}"], 200));
        add("a token under a schema, ms", await MillisecondsAsync(5, i => [$"Day {i}"], 200, StreamedChat.Format(LongText)));
        add("a request of one token, ms", await MillisecondsAsync(40, i => [$"Night {i}"], 1));
        var random = new Random(1);
        string[] history = [.. Enumerable.Range(0, 200).Select(_ => string.Join(' ', random.GetItems(Words, 12)))];
        add("the first token after 200 cached messages, ms", await MillisecondsAsync(9, i => [.. history, $"Go on {i}"], 1));
        add("a token among 32 clients, ms", 1000 / await TogetherAsync(client, 32, 100, Sampled));

        async Task<double> MillisecondsAsync(int count, Func<int, string[]> texts, int tokens, string more = "{}")
        {
            var times = new List<double>();
            while (times.Count < count)
                times.Add(1000 / (await StreamedChat.AskAsync(client, texts(times.Count), tokens, Sampled, more)).Rate);
            return times.Median();
        }
    }

    private static async Task StartAsync(HttpClient client, Action<string, double> add)
    {
        add("the first answer after a start, tokens/s", (await StreamedChat.AskAsync(client, ["Write about the sea."], 96, StreamedChat.Greedy)).Rate);
        await Task.Delay(Server.Settling);
        for (var day = 0; day < 4; day++)
            add("a later answer, tokens/s",
                (await StreamedChat.AskAsync(client, [$"Write about day {day}."], 96, StreamedChat.Qwen, StreamedChat.Endless)).Rate);
    }

    private static async Task UsersAsync(HttpClient client, Action<string, double> add)
    {
        foreach (var users in (int[])[1, 3, 4, 6, 8])
            add($"users of a 1B at once: {users}, tokens/s", await TogetherAsync(client, users, 56, StreamedChat.Greedy));
    }

    /// <returns>Tokens a second of all users.</returns>
    private static async Task<double> TogetherAsync(HttpClient client, int users, int tokens, string sampling)
    {
        var clock = Stopwatch.StartNew();
        var answers = await Task.WhenAll(
            Enumerable.Range(0, users).Select(user => StreamedChat.AskAsync(client, [$"Write about town {users}{user}."], tokens, sampling)));
        return answers.Sum(answer => answer.Tokens) / clock.Elapsed.TotalSeconds;
    }
}
