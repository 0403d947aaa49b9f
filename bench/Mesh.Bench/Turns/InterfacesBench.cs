using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>The time of every interface that users call, beside llama-server.</summary>
internal static class InterfacesBench
{
    public const string Help = $"""
        chat, responses, messages, ollama: a streamed answer of 16 tokens to 40 or 4,000 new characters. run: the same with mesh run.
        llama-server has neither Ollama's API nor such a command, so it gets a chat request in their place.
        embeddings: 1 or 64 texts of 300 characters. rerank: 4 or 64 such texts. Both use the MiniLM of tests/fetch.
        That model has no classifier, so the mesh ranks by cosine, while llama-server reads the short query again with each text.
        {TurnOptions.Help}
        """;

    private const int Question = 40, Prompt = 4000, ManyTexts = 64, DefaultPairs = 5;

    /// <summary>A call gets a server, the label of its texts, and their size.</summary>
    private delegate Task Call(Server server, string label, int size);

    /// <param name="PeerOption">What makes llama-server serve it with the embedding model; null for the chat model.</param>
    private sealed record Measure(string Name, int Small, int Large, Call Mesh, Call? Peer = null, string? PeerOption = null);

    private static readonly Measure[] Measures =
    [
        new("chat", Question, Prompt, Calls.ChatAsync),
        new("responses", Question, Prompt, Calls.ResponsesAsync),
        new("messages", Question, Prompt, Calls.MessagesAsync),
        new("ollama", Question, Prompt, Calls.OllamaAsync, Calls.ChatAsync),
        new("run", Question, Prompt, Calls.RunAsync, Calls.ChatAsync),
        new("embeddings", 1, ManyTexts, Calls.EmbedAsync, PeerOption: "--embeddings"),
        new("rerank", 4, ManyTexts, Calls.RerankAsync, PeerOption: "--reranking"),
    ];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var options = await TurnOptions.PrepareAsync(arguments, [.. Measures.Select(measure => measure.Name)]);
        var encoder = Path.Combine(Models.Fetched, "models", "minilm-multilingual.gguf");
        if (!File.Exists(encoder))
            throw new BenchException($"This benchmark needs '{encoder}'. Run tests/fetch.");
        foreach (var model in options.Models)
        {
            using var catalogue = new CatalogueFile(options.UsesGpu, model, encoder);
            await using var mesh = new Server(Server.Mesh, catalogue.Path);
            await mesh.FirstAnswerAsync(() => Calls.ChatAsync(mesh, "start", Question));
            await Task.Delay(Server.Settling);
            Pairs.PrintHead(Path.GetFileName(model));
            foreach (var group in Measures.Where(measure => options.Includes(measure.Name)).GroupBy(measure => measure.PeerOption))
            {
                await using var peer = new Server(port => group.Key is null
                    ? PeerServer.CommandOf(PeerServer.Command, model, port, options.UsesGpu)
                    : [.. PeerServer.CommandOf(PeerServer.Command, encoder, port, options.UsesGpu), group.Key], "");
                foreach (var measure in group)
                    await CompareAsync(measure, options.Pairs ?? DefaultPairs, (mesh, measure.Mesh), (peer, measure.Peer ?? measure.Mesh));
            }
            Console.WriteLine();
        }
        return 0;
    }

    private static async Task CompareAsync(Measure measure, int count, (Server Server, Call Call) mesh, (Server Server, Call Call) peer)
    {
        foreach (var (server, call) in new[] { mesh, peer })
            await server.FirstAnswerAsync(() => call(server, $"first {measure.Name}", measure.Small));
        foreach (var (name, size) in new[] { ($"{measure.Name}, small", measure.Small), ($"{measure.Name}, large", measure.Large) })
        {
            var pairs = await Pairs.RunAsync(name, count, mesh, peer, async (side, pair) =>
            {
                var start = TimeProvider.System.GetTimestamp();
                await side.Call(side.Server, $"{name} {pair}", size);
                return TimeProvider.System.GetElapsedTime(start);
            });
            pairs.Print($"{name}, ms", time => time.TotalMilliseconds);
        }
    }
}
