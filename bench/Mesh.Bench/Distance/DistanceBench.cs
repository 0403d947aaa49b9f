using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Split;
using Mesh.Testing;

namespace Mesh.Bench.Distance;

/// <summary>A model on a joined machine behind a slow network, beside llama-server at the same distance.</summary>
internal static class DistanceBench
{
    public const string Help = """
        An own machine with MESH_BENCH_MODEL joins mesh serve through a proxy that delays every packet.
        Then llama-server is asked through such a proxy.
        Figures are medians of answers of 128 tokens. For the call of a tool, llama-server writes the same arguments under a schema.
        For the mix, a second machine joins with a renamed copy of the model. Both share this computer's cores, and llama-server runs the one model.
        rounds: 1 to 9, default 2.
        """;

    private const int Tokens = 128, Far = 60;
    private const string Schema = """
        {"type":"object","required":["places"],"additionalProperties":false,"properties":{"places":{"type":"array","minItems":30,"items":
        {"type":"object","required":["name","year"],"additionalProperties":false,"properties":{"name":{"type":"string"},"year":{"type":"integer"}}}}}}
        """;

    private const string Call = $$"""{"tool_choice":"required","tools":[{"type":"function","function":{"name":"save","parameters":{{Schema}} } }]}""";
    private const string One = """{"model":"far"}""", Both = """{"model":"mesh","mesh":{"experts":["far","other"]}}""";
    private const string Mix = "Qwen's values, a mix of two machines";

    private static readonly string[] Topics = ["the sea", "a mountain village", "the history of paper"];

    public static async Task<int> RunAsync(string[] args)
    {
        var (rounds, model, table) = (args.Number(0, "rounds", 1, 9, 2), Models.Larger, new Comparison());
        await PeerServer.CheckAsync(PeerServer.Command);
        await Server.BuildAsync();
        for (var round = 0; round < rounds; round++)
        {
            await MeshAsync(model, table);
            await using var peer = new Server(port => PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), model);
            await peer.FirstAnswerAsync();
            using var link = new SlowLink(peer.Client.BaseAddress!.Port);
            using var client = new HttpClient { BaseAddress = new($"http://127.0.0.1:{link.Port}") };
            var side = new Side(client, link, table, IsMesh: false);
            await side.AloneAsync(call: StreamedChat.Format(Schema));
            await side.AddAsync(Far, Mix, StreamedChat.Qwen, StreamedChat.Endless);
        }
        table.Print();
        return 0;
    }

    private static async Task MeshAsync(string model, Comparison table)
    {
        var gateway = Ports.Free(1)[0];
        using var link = new SlowLink(gateway);
        string[] settings = ["Address=127.0.0.1", $"Port={gateway}", $"Host=127.0.0.1:{link.Port}"];
        await using var home = new Server(port => [.. Server.Mesh(port), .. settings.Select(one => $"--Mesh:Gateway:{one}")], Models.Arithmetic);
        var side = new Side(home.Client, link, table, IsMesh: true);
        await using var first = await JoinAsync(home, "far", model);
        await side.AloneAsync(Call);
        link.RoundTrip = TimeSpan.Zero;
        await using var second = await JoinAsync(home, "other", RenamedCopy(model, home.Data));
        await side.AddAsync(Far, Mix, StreamedChat.Qwen, StreamedChat.Endless, Both);
    }

    private static async Task<Server> JoinAsync(Server home, string name, string model)
    {
        var token = await SplitMesh.InviteAsync(home, name);
        var machine = new Server(_ => [.. Server.MeshCommand, "join", token, "--models", model], models: "", line => Progress.Say($"{name}: {line}"));
        try
        {
            await Eventually.HoldsAsync(AnswersAsync, $"the machine '{name}' answers", TimeSpan.FromMinutes(2));
            await Task.Delay(Server.Settling);
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }

        async Task<bool> AnswersAsync()
        {
            Task asking = home.AskAsync("Hi", 1, model: name);
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully;
        }
    }

    /// <summary>With the same file, a machine would be a replica and get no vote.</summary>
    private static string RenamedCopy(string model, string folder)
    {
        // The key is followed by the value's type (u32) and length (u64).
        var (bytes, copy) = (File.ReadAllBytes(model), Path.Combine(folder, "..", "other.gguf"));
        bytes[bytes.AsSpan().IndexOf("general.name"u8) + "general.name".Length + sizeof(uint) + sizeof(ulong)] = (byte)'_';
        File.WriteAllBytes(copy, bytes);
        return copy;
    }

    private sealed record Side(HttpClient Client, SlowLink Link, Comparison Table, bool IsMesh)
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

        public async Task AddAsync(int roundTrip, string what, params string[] fields)
        {
            Link.RoundTrip = TimeSpan.FromMilliseconds(roundTrip);
            await StreamedChat.AskAsync(Client, ["Write about a warm day."], Tokens / 4, [One, .. fields]);
            foreach (var topic in Topics)
                Table.Add($"{roundTrip} ms, {what}, tokens/s", IsMesh,
                    (await StreamedChat.AskAsync(Client, [$"Write about {topic}."], Tokens, [One, .. fields])).Rate);
        }
    }
}
