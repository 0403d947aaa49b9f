using Mesh.Bench.Mix;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Distance;

/// <summary>A model on a joined machine behind a slow network, beside llama-server at the same distance.</summary>
internal static class DistanceBench
{
    public const string Help = """
        An own machine with MESH_BENCH_MODEL joins mesh serve through a proxy that delays every packet.
        Then llama-server is asked through such a proxy.
        Figures are medians of answers of 128 tokens. For the call of a tool, llama-server writes the same arguments under a schema.
        For the mix, two machines join at 60 ms, each with one thread on a core of its own. The router shares their cores if there are only two.
        One has the model, which must be the preset's. The other has it with the geography adapter. Each alone and their mix answer in turns.
        The first token is not counted there, and a lone model gets no drafts. Prompts, sampling, agreement and limit are as in the benchmark 'mix'.
        rounds: 1 to 9, default 2. --two-machines measures only the mix, and needs no llama-server. --no-build takes the mesh as last built.
        Target: the mix has 0.65 of the slower model's speed.
        """;

    private const int Tokens = 128, Far = 60;
    private const string Schema = """
        {"type":"object","required":["places"],"additionalProperties":false,"properties":{"places":{"type":"array","minItems":30,"items":
        {"type":"object","required":["name","year"],"additionalProperties":false,"properties":{"name":{"type":"string"},"year":{"type":"integer"}}}}}}
        """;

    private const string Call = $$"""{"tool_choice":"required","tools":[{"type":"function","function":{"name":"save","parameters":{{Schema}} } }]}""";
    private const string One = """{"model":"far"}""";
    private const string OnlyMix = "--two-machines", NoBuild = "--no-build";

    private static readonly string[] Topics = ["the sea", "a mountain village", "the history of paper"];

    public static async Task<int> RunAsync(string[] args)
    {
        var rounds = args.Where(word => word is not (OnlyMix or NoBuild)).ToArray().Number(0, "rounds", 1, 9, 2);
        if (!args.Contains(OnlyMix))
            await PeerServer.CheckAsync(PeerServer.Command);
        if (!args.Contains(NoBuild))
            await Server.BuildAsync();
        if (!args.Contains(OnlyMix))
            await AloneAsync(rounds);
        await TwoMachines.RunAsync(rounds);
        return 0;
    }

    private static async Task AloneAsync(int rounds)
    {
        var (model, table) = (Models.Larger, new Comparison());
        for (var round = 0; round < rounds; round++)
        {
            await MeshAsync(model, table);
            await using var peer = new Server(port => PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), model);
            await peer.FirstAnswerAsync();
            using var link = new SlowLink(peer.Client.BaseAddress!.Port);
            using var client = new HttpClient { BaseAddress = new($"http://127.0.0.1:{link.Port}") };
            await new Side(client, roundTrip => link.RoundTrip = roundTrip, table, IsMesh: false).AloneAsync(call: StreamedChat.Format(Schema));
        }
        table.Print();
        Console.WriteLine();
    }

    private static async Task MeshAsync(string model, Comparison table)
    {
        await using var home = new DistantHome();
        await home.JoinAsync("far", model);
        await Task.Delay(Server.Settling);
        await new Side(home.Client, home.SetRoundTrip, table, IsMesh: true).AloneAsync(Call);
    }

    private sealed record Side(HttpClient Client, Action<TimeSpan> SetRoundTrip, Comparison Table, bool IsMesh)
    {
        public async Task AloneAsync(string call)
        {
            foreach (var roundTrip in (int[])[0, 10, Far])
            {
                await AddAsync(roundTrip, "greedy", StreamedChat.Greedy);
                await AddAsync(roundTrip, "Qwen's values", StreamedChat.Qwen, StreamedChat.Endless);
            }
            await AddAsync(Far, "Qwen's values, a schema", StreamedChat.Qwen, StreamedChat.Format(Schema));
            await AddAsync(Far, "Qwen's values, a call of a tool", StreamedChat.Qwen, call);
        }

        private async Task AddAsync(int roundTrip, string what, params string[] fields)
        {
            SetRoundTrip(TimeSpan.FromMilliseconds(roundTrip));
            await StreamedChat.AskAsync(Client, ["Write about a warm day."], Tokens / 4, [One, .. fields]);
            foreach (var topic in Topics)
                Table.Add($"{roundTrip} ms, {what}, tokens/s", IsMesh,
                    (await StreamedChat.AskAsync(Client, [$"Write about {topic}."], Tokens, [One, .. fields])).Rate);
        }
    }
}
