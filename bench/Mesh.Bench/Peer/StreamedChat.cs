using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Bench.Peer;

/// <summary>One streamed answer of an OpenAI-compatible server, from the request to the last byte.</summary>
internal readonly record struct StreamedChat(double Seconds, int Tokens)
{
    public const string Greedy = """{"temperature":0,"ignore_eos":true}""";

    /// <summary>What Qwen advises for a chat.</summary>
    public const string Qwen = """{"temperature":0.7,"top_k":20,"top_p":0.8,"min_p":0,"presence_penalty":1.5}""";

    public const string Endless = """{"ignore_eos":true}""";

    public double Rate => Tokens / Seconds;

    /// <param name="texts">The user's and the assistant's in turn.</param>
    /// <param name="fields">JSON objects with more fields of the request.</param>
    /// <exception cref="HttpRequestException">It is refused, or breaks off.</exception>
    public static async Task<StreamedChat> AskAsync(HttpClient client, string[] texts, int maxTokens, params string[] fields)
    {
        var body = JsonSerializer.SerializeToNode(new
        {
            messages = texts.Select((content, i) => new { role = i % 2 == 0 ? "user" : "assistant", content }),
            max_tokens = maxTokens,
            seed = 1,
            stream = true,
            stream_options = new { include_usage = true },
            chat_template_kwargs = new { enable_thinking = false },
        })!;
        foreach (var (name, value) in fields.SelectMany(more => JsonNode.Parse(more)!.AsObject()))
            body[name] = value?.DeepClone();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions");
        // llama-server may close a connection after a stream without saying so.
        (request.Content, request.Headers.ConnectionClose) = (new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"), true);
        var clock = Stopwatch.StartNew();
        using var response = await client.SendAsync(request);
        var (seconds, events) = (clock.Elapsed.TotalSeconds, await response.Content.ReadAsStringAsync());
        var usage = events.Split('\n').LastOrDefault(line => line.Contains("\"completion_tokens\"", StringComparison.Ordinal))
            ?? throw new HttpRequestException($"The answer has no usage: {events[^Math.Min(events.Length, 400)..]}");
        return new(seconds, (int)JsonNode.Parse(usage["data:".Length..])!["usage"]!["completion_tokens"]!);
    }

    /// <summary>The field that holds an answer to a schema.</summary>
    public static string Format(string schema) => $$"""{"response_format":{"type":"json_schema","json_schema":{"name":"a","schema":{{schema}} } } }""";
}
