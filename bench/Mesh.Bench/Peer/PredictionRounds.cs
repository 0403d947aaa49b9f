using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Turns;

namespace Mesh.Bench.Peer;

/// <summary>A file is rewritten with one change. Both servers get a <c>prediction</c>, which llama-server ignores.</summary>
internal static class PredictionRounds
{
    private const int MaxTokens = 600;

    private static readonly string[] Fields = ["weight", "price", "volume", "length", "height", "margin"];

    private static readonly string File = string.Concat(Fields.Select((name, i) =>
        $"def {name}_of(items, limit={10 + 7 * i}):\n    \"\"\"Adds up the {name} of the first items.\"\"\"\n    total = 0\n"
        + $"    for item in items[:limit]:\n        total = total + item.{name}\n    return total\n\n"));

    public static async Task RunAsync(string model, int rounds)
    {
        await using var mesh = new Server(Server.Mesh, model);
        await using var peer = new Server(port => PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), "");
        await Task.WhenAll(mesh.FirstAnswerAsync(), peer.FirstAnswerAsync());
        await Task.Delay(Server.Settling);
        Console.WriteLine();
        Pairs.PrintHead(Path.GetFileName(model), "mesh, tokens", "accepted", "rejected");
        await CompareAsync("the old file as prediction", _ => File);
        // A small model changes far more than it is asked to. So this row makes an old file that fits its answer.
        var answers = new List<string>();
        for (var pair = 0; pair < Math.Min(rounds, Fields.Length); pair++)
            answers.Add((await AskAsync(mesh, pair, MaxTokens, "")).Text);
        await CompareAsync("a prediction with every 20th line wrong", pair =>
            string.Join('\n', answers[pair % Fields.Length].Split('\n').Select((line, i) => i % 20 == 9 ? "    raise NotImplementedError" : line)));

        async Task CompareAsync(string name, Func<int, string> prediction)
        {
            var pairs = await Pairs.RunAsync(name, rounds, mesh, peer, async (server, pair) =>
            {
                // The first request caches the prompt.
                await AskAsync(server, pair, 1, "");
                return await AskAsync(server, pair, MaxTokens, prediction(pair));
            });
            pairs.Print($"{name}, ms a token", answer => 1000 * answer.Seconds / answer.Tokens,
                pairs.Medians(answer => answer.Tokens).Mesh, pairs.Medians(answer => answer.Accepted).Mesh, pairs.Medians(answer => answer.Rejected).Mesh);
        }
    }

    private static async Task<Answer> AskAsync(Server server, int pair, int maxTokens, string prediction)
    {
        var task = $"Rename {Fields[pair % Fields.Length]}_of to sum_up, and write the whole file.\n\n```python\n{File}```";
        var clock = Stopwatch.StartNew();
        using var response = await server.Client.PostAsJsonAsync("/v1/chat/completions", new
        {
            messages = new[] { new { role = "user", content = task } },
            prediction = new { type = "content", content = prediction },
            temperature = 0,
            max_tokens = maxTokens,
            chat_template_kwargs = new { enable_thinking = false },
        });
        var answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        var (usage, text) = (answer.GetProperty("usage"), answer.GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString());
        return new(text ?? "", clock.Elapsed.TotalSeconds, usage.GetProperty("completion_tokens").GetInt32(), Detail("accepted"), Detail("rejected"));

        int Detail(string name) => usage.TryGetProperty("completion_tokens_details", out var details)
            && details.TryGetProperty($"{name}_prediction_tokens", out var count) ? count.GetInt32() : 0;
    }

    private sealed record Answer(string Text, double Seconds, int Tokens, int Accepted, int Rejected);
}
