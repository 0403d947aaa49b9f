using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;

namespace Router.Api.Tests.Detached;

internal static class AnswerCalls
{
    public const string Responses = "/v1/responses";

    /// <summary>Answers stop after three tokens, until the result is set or they are cancelled.</summary>
    public static TaskCompletionSource Hold(this ScriptedLoop loop)
    {
        var goOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Before = (token, stop) => token == 3 ? goOn.Task.WaitAsync(stop) : Task.CompletedTask;
        return goOn;
    }

    public static Task AbandonedAsync(this ScriptedLoop loop) => loop.Abandoned.Task.WaitAsync(TimeSpan.FromMinutes(2));

    public static async Task<JsonNode> JsonAsync(this Task<HttpResponseMessage> call)
    {
        using var response = await call;
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    public static Task<HttpResponseMessage> PostInBackgroundAsync(this HttpClient client, string input = "Hi") =>
        client.PostAsJsonAsync(Responses, new { model = "alpha", input, background = true });

    /// <returns>The response's path.</returns>
    public static async Task<string> CreateAsync(this HttpClient client, string input = "Hi")
    {
        var response = await client.PostInBackgroundAsync(input).JsonAsync();
        Assert.Equal(("queued", true), ((string?)response["status"], (bool)response["background"]!));
        return $"{Responses}/{response["id"]}";
    }

    /// <summary>Asks again as clients do, but only after a signal.</summary>
    public static async Task<JsonNode> EndOfAsync(this HttpClient client, string path)
    {
        JsonNode response = null!;
        await Signals.UntilAsync(
            async () => (string?)(response = await client.GetAsync(path).JsonAsync())["status"] is not ("queued" or "in_progress"), "the response has ended");
        return response;
    }

    public static Task<HttpResponseMessage> OpenAsync(this HttpClient client, string path, object? body = null) => client.SendAsync(
        new(body is null ? HttpMethod.Get : HttpMethod.Post, path) { Content = body is null ? null : JsonContent.Create(body) },
        HttpCompletionOption.ResponseHeadersRead);

    /// <summary>Reads the data of events, to the stream's end or to the first that has <paramref name="until"/>. Then it leaves.</summary>
    public static async Task<List<string>> EventsAsync(this Task<HttpResponseMessage> call, string? until = null)
    {
        using var response = (await call).EnsureSuccessStatusCode();
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var events = new List<string>();
        while (await reader.ReadLineAsync(limit.Token) is { } line)
            if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                events.Add(line["data: ".Length..]);
                if (until is not null && line.Contains(until))
                    break;
            }
        return events;
    }

    /// <summary>The text of a response's events, whose numbers must count up from 0.</summary>
    public static string TextOf(IEnumerable<string> events)
    {
        var parsed = events.Select(text => JsonNode.Parse(text)!).ToList();
        Assert.Equal(Enumerable.Range(0, parsed.Count), parsed.Select(one => (int)one["sequence_number"]!));
        return string.Concat(parsed.Where(one => (string?)one["type"] == "response.output_text.delta").Select(one => (string?)one["delta"]));
    }

    public static (string? Status, string? Code) OutcomeOf(JsonNode response) => ((string?)response["status"], (string?)response["error"]?["code"]);

    public static object Chat(string model = "alpha", bool store = true) => new
    {
        model,
        store,
        stream = true,
        temperature = 0,
        max_tokens = 30,
        messages = new[] { new { role = "user", content = "Hi" } },
        mesh = new { detach = true },
    };

    public static string CompletionOf(IEnumerable<string> events) => (string)JsonNode.Parse(events.First())!["id"]!;

    public static string PathOf(HttpResponseMessage chat) => $"/mesh/answers/{chat.Headers.GetValues("x-mesh-answer").Single()}";

    public static string ChatTextOf(IEnumerable<string> events) =>
        string.Concat(events.Where(text => text != "[DONE]").Select(text => (string?)JsonNode.Parse(text)!["choices"]?[0]?["delta"]?["content"]));
}
