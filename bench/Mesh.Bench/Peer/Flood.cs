using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>One key's many long requests, and another key's short questions among them. Every server gets the same.</summary>
/// <param name="meanTokens">Answers differ in length, or all slots would get free at the same moments.</param>
internal sealed class Flood(int requests, int meanTokens)
{
    private const int AnswerTokens = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly string[] Countries = ["France", "Japan", "Egypt", "Peru", "Canada", "Norway", "Kenya", "India"];

    /// <param name="client">Has the key that floods.</param>
    /// <param name="person">The second key.</param>
    /// <exception cref="BenchException">The flood is over before the first question.</exception>
    public async Task<Figures> RunAsync(HttpClient client, string person)
    {
        var (random, clock) = (new Random(1), Stopwatch.StartNew());
        var flood = Task.WhenAll(Enumerable.Range(0, requests).Select(item => StreamedChat.AskAsync(
            client, [$"Write a description of item {item} for our catalogue."], random.Next(meanTokens / 2, meanTokens * 3 / 2 + 1),
            StreamedChat.Endless)));
        // No question waits for the last one's answer, or a slow server would be asked less.
        var questions = new List<Task<double>>();
        while (questions.Count < Countries.Length && await Task.WhenAny(flood, Task.Delay(Interval)) != flood)
            questions.Add(FirstTokenAsync(client, person, $"What is the capital of {Countries[questions.Count]}?"));
        var (answers, waits) = (await flood, await Task.WhenAll(questions));
        return waits is [] ? throw new BenchException("The flood was over before the first question. Give it more requests or tokens.")
            : new([.. waits], answers.Sum(answer => answer.Tokens) + waits.Length * AnswerTokens, clock.Elapsed.TotalSeconds);
    }

    /// <summary>Seconds to the first text. It reads the answer to its end.</summary>
    private static async Task<double> FirstTokenAsync(HttpClient client, string key, string content)
    {
        var body = new { messages = new[] { new { role = "user", content } }, max_tokens = AnswerTokens, seed = 1, ignore_eos = true, stream = true };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions")
        {
            Headers = { Authorization = new("Bearer", key), ConnectionClose = true },
            Content = new StringContent(JsonSerializer.Serialize(body), null, "application/json"),
        };
        var clock = Stopwatch.StartNew();
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var deadline = new CancellationTokenSource(client.Timeout);
        using var events = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(deadline.Token));
        double? first = null;
        while (await events.ReadLineAsync(deadline.Token) is { } line)
            if (line == "data: [DONE]" && first is { } seconds)
                return seconds;
            else if (first is null && HasText(line))
                first = clock.Elapsed.TotalSeconds;
        throw new HttpRequestException("The answer to a question has no text, or broke off.");
    }

    private static bool HasText(string line) => line.StartsWith("data: {", StringComparison.Ordinal)
        && JsonNode.Parse(line["data:".Length..])!["choices"] is JsonArray and [{ } choice, ..]
        && (string?)(choice["delta"]?["reasoning_content"] ?? choice["delta"]?["content"]) is { Length: > 0 };

    /// <param name="Waits">Seconds to the first token of each question.</param>
    /// <param name="Tokens">Of all answers.</param>
    /// <param name="Seconds">Until the last answer has ended.</param>
    public sealed record Figures(List<double> Waits, int Tokens, double Seconds);
}
