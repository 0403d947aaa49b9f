using System.Diagnostics;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;

namespace Mesh.Bench.Hosting;

/// <summary>A streamed answer that has come to its end.</summary>
/// <param name="Times">Milliseconds from the request to each piece of text.</param>
/// <param name="Traces">The <c>mesh</c> objects of its chunks.</param>
internal sealed record Answer(string Text, IReadOnlyList<double> Times, int Tokens, int PromptTokens, int CachedTokens, IReadOnlyList<JsonElement> Traces)
{
    public double MillisecondsPerToken => (Times[^1] - Times[0]) / (Tokens - 1);

    /// <summary>The experts whose votes were used.</summary>
    public IEnumerable<string> Voters =>
        from trace in Traces
        from token in trace.GetProperty("tokens").EnumerateArray()
        from vote in token.GetProperty("votes").EnumerateArray()
        where vote.GetProperty("dropped").ValueKind == JsonValueKind.Null && vote.GetProperty("weight").GetDouble() > 0
        select vote.GetProperty("expert").GetString()!;

    /// <summary>As the trace of its last token says.</summary>
    public bool IsDegraded => Traces.Last(trace => trace.TryGetProperty("degraded", out _)).GetProperty("degraded").GetBoolean();
}

/// <summary>Asks a router for streamed answers, by default greedy ones.</summary>
internal sealed class Client(HttpClient router)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly object WithUsage = new { include_usage = true };
    private int _prompts = 100_000;

    /// <summary>One that differs from all others in its first tokens.</summary>
    public string NewPrompt() => $"{Interlocked.Increment(ref _prompts)} is the number of this question, and the answer to it is";

    /// <param name="mesh">The request's <c>mesh</c> object.</param>
    /// <param name="onPiece">Gets the number of pieces so far.</param>
    /// <exception cref="HttpRequestException">The request failed, or its stream did.</exception>
    public Task<Answer> CompleteAsync(string model, string prompt, int tokens, object? mesh = null, Action<int>? onPiece = null, double temperature = 0) =>
        AskAsync("/v1/completions", new { model, prompt, max_tokens = tokens, temperature, stream = true, stream_options = WithUsage, mesh }, onPiece);

    /// <param name="turns">The user's and the model's, in turns.</param>
    /// <exception cref="HttpRequestException">The request failed, or its stream did.</exception>
    public Task<Answer> ChatAsync(string model, IEnumerable<string> turns, int tokens)
    {
        var messages = turns.Select((content, i) => new { role = i % 2 == 0 ? "user" : "assistant", content });
        return AskAsync("/v1/chat/completions", new { model, messages, max_tokens = tokens, temperature = 0, stream = true, stream_options = WithUsage }, null);
    }

    /// <summary>Tokens per second of clients that each ask again at once. Only what arrives within <paramref name="time"/> counts, while all of them are asking.</summary>
    public static async Task<double> ThroughputAsync(int clients, TimeSpan time, Func<Task<Answer>> ask)
    {
        var clock = Stopwatch.StartNew();
        var tokens = await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            var sum = 0.0;
            while (time - clock.Elapsed is var left && left > TimeSpan.Zero)
                if (await ask() is { Times.Count: > 0 } answer)
                    sum += (double)answer.Tokens * answer.Times.Count(at => at <= left.TotalMilliseconds) / answer.Times.Count;
            return sum;
        }));
        return tokens.Sum() / time.TotalSeconds;
    }

    private async Task<Answer> AskAsync(string path, object body, Action<int>? onPiece)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        var (text, times, traces, usage, clock) = (new StringBuilder(), new List<double>(), new List<JsonElement>(), default(JsonElement), Stopwatch.StartNew());
        using var response = await router.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(limit.Token)}");
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(limit.Token));
        while (await lines.ReadLineAsync(limit.Token) is { } line and not "data: [DONE]")
        {
            if (!line.StartsWith("data: ", StringComparison.Ordinal))
                continue;
            var chunk = JsonElement.Parse(line.AsSpan("data: ".Length));
            if (Find(chunk, "error") is { } error)
                throw new HttpRequestException(error.ToString());
            usage = Find(chunk, "usage") ?? usage;
            var choice = chunk.GetProperty("choices").EnumerateArray().FirstOrDefault();
            if ((Find(choice, "mesh") ?? Find(chunk, "mesh")) is { } trace && Find(trace, "tokens") is not null)
                traces.Add(trace);
            if ((Find(choice, "text") ?? Find(Find(choice, "delta"), "content"))?.GetString() is not { Length: > 0 } piece)
                continue;
            text.Append(piece);
            times.Add(clock.Elapsed.TotalMilliseconds);
            onPiece?.Invoke(times.Count);
        }
        return Find(usage, "completion_tokens")?.GetInt32() is { } tokens
            ? new(text.ToString(), times, tokens, usage.GetProperty("prompt_tokens").GetInt32(),
                Find(Find(usage, "prompt_tokens_details"), "cached_tokens")?.GetInt32() ?? 0, traces)
            : throw new HttpRequestException("The stream ended before the answer did.");
    }

    private static JsonElement? Find(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } found && found.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
