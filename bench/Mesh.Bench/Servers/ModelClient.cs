using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Mesh.Bench.Running;

namespace Mesh.Bench.Servers;

/// <param name="First">Until the first text.</param>
/// <param name="End">Until the stream's end.</param>
internal readonly record struct AnswerTimes(TimeSpan First, TimeSpan End, int Tokens)
{
    public double TokensPerSecond => (Tokens - 1) / (End - First).TotalSeconds;
}

/// <summary>Streams greedy answers of one model, with the same request for a server and for the mesh.</summary>
internal sealed record ModelClient(HttpClient Http, string Model)
{
    /// <param name="prompt">Prompts with different numbers differ from their start.</param>
    /// <exception cref="BenchException">The answer fails or is too short.</exception>
    public async Task<AnswerTimes> AskAsync(int prompt, int tokens)
    {
        // Ollama cannot ignore the end of a text, so the question asks for a long one.
        var messages = new[] { new { role = "user", content = $"{prompt}. Write a long story about a fox." } };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions")
        {
            Content = JsonContent.Create(new { Model, messages, temperature = 0, max_tokens = tokens, stream = true, stream_options = new { include_usage = true } }),
        };
        // llama-server closes the connection after a stream without saying so, and the next request could meet that.
        request.Headers.ConnectionClose = true;
        await request.Content.LoadIntoBufferAsync();
        using var limit = new CancellationTokenSource(Http.Timeout);
        var (clock, first, made, last) = (Stopwatch.StartNew(), (TimeSpan?)null, 0, "");
        using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        if (!response.IsSuccessStatusCode)
            throw new BenchException($"{Http.BaseAddress} refuses '{Model}': {await response.Content.ReadAsStringAsync(limit.Token)}");
        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync(limit.Token)).EnumerateAsync(limit.Token))
        {
            var chunk = item.Data == "[DONE]" ? null : JsonNode.Parse(last = item.Data);
            if (chunk?["choices"] is JsonArray and [{ } choice] && $"{choice["delta"]?["content"]}" != "")
                first ??= clock.Elapsed;
            made = (int?)chunk?["usage"]?["completion_tokens"] ?? made;
        }
        return first is not null && made == tokens ? new(first.Value, clock.Elapsed, made)
            : throw new BenchException($"'{Model}' at {Http.BaseAddress} did not write {tokens} tokens of text. Its last line was: {last}");
    }
}
