using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>One call of each interface. A short answer would look fast, so each call counts what it got.</summary>
internal static partial class Calls
{
    private const int Tokens = 16, TextLength = 300, QueryLength = 20;

    private static readonly string ChatModel = CatalogueFile.NameOf(0), Encoder = CatalogueFile.NameOf(1);
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(15);

    public static Task ChatAsync(Server server, string label, int characters) => StreamAsync(server, "/v1/chat/completions", new
    {
        model = ChatModel,
        messages = Messages(label, characters),
        max_tokens = Tokens,
        temperature = 0,
        stream = true,
        stream_options = new { include_usage = true },
    });

    public static Task ResponsesAsync(Server server, string label, int characters) => StreamAsync(server, "/v1/responses",
        new { model = ChatModel, input = Prompt(label, characters), max_output_tokens = Tokens, temperature = 0, stream = true });

    public static Task MessagesAsync(Server server, string label, int characters) => StreamAsync(server, "/v1/messages",
        new { model = ChatModel, messages = Messages(label, characters), max_tokens = Tokens, temperature = 0, stream = true });

    public static Task OllamaAsync(Server server, string label, int characters) => StreamAsync(server, "/api/chat",
        new { model = ChatModel, messages = Messages(label, characters), options = new { num_predict = Tokens, temperature = 0 } });

    public static async Task RunAsync(Server server, string label, int characters)
    {
        using var process = Server.Start([.. Server.MeshCommand, "run", ChatModel, Prompt(label, characters), "--max-tokens", $"{Tokens}",
            "--temperature", "0", "--url", $"{server.Client.BaseAddress}", "--data", server.Data], [], hasInput: true);
        // The command appends piped input to the prompt, so it waits for its end.
        process.StandardInput.Close();
        try
        {
            var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()).WaitAsync(RunTimeout);
            await process.WaitForExitAsync().WaitAsync(RunTimeout);
            if (process.ExitCode != 0)
                throw new BenchException($"mesh run ended with {process.ExitCode}: {said[1]}");
        }
        finally
        {
            process.Kill();
        }
    }

    public static async Task EmbedAsync(Server server, string label, int texts) => Expect("embeddings", texts,
        Index().Count(await PostAsync(server, "/v1/embeddings", new { model = Encoder, input = Documents(label, texts) })));

    public static async Task RerankAsync(Server server, string label, int texts) => Expect("scores", texts, Index().Count(await PostAsync(
        server, "/v1/rerank", new { model = Encoder, query = Texts.Of(label, QueryLength), documents = Documents(label, texts) })));

    /// <summary>Not every interface can forbid the end of an answer, so the prompt asks for a long one.</summary>
    private static string Prompt(string label, int characters) => $"{Texts.Of(label, characters)}\n\nNow write a long story about a mill.";

    private static object[] Messages(string label, int characters) => [new { role = "user", content = Prompt(label, characters) }];

    private static string[] Documents(string label, int count) =>
        [.. Enumerable.Range(0, count).Select(n => Texts.Of($"{label} {n}", TextLength))];

    private static async Task StreamAsync(Server server, string route, object body) => Expect($"tokens from {route}", Tokens,
        WrittenTokens().Matches(await PostAsync(server, route, body)) is [.., var last] ? int.Parse(last.Groups[1].ValueSpan) : 0);

    private static async Task<string> PostAsync(Server server, string route, object body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, route) { Content = JsonContent.Create(body) };
        // llama-server may close a connection after a stream without saying so.
        request.Headers.ConnectionClose = true;
        using var response = await server.Client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        if (response.IsSuccessStatusCode)
            return text;
        // Only the first kind makes a caller wait for a server that is starting.
        throw response.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable
            ? new HttpRequestException(text)
            : new BenchException($"{request.RequestUri} answered {(int)response.StatusCode}: {text}");
    }

    private static void Expect(string what, int expected, int got)
    {
        if (got != expected)
            throw new BenchException($"The answer has {got} {what} instead of {expected}.");
    }

    [GeneratedRegex("\"(?:completion_tokens|output_tokens|eval_count)\": ?([0-9]+)")]
    private static partial Regex WrittenTokens();

    [GeneratedRegex("\"index\":")]
    private static partial Regex Index();
}
