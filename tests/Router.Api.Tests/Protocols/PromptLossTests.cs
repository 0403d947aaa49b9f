using System.Globalization;
using System.Text.Json;
using Router.Api.Http;
using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Protocols;

/// <summary>The scripted experts have a context of 512 tokens, and " the" is one token.</summary>
public sealed class PromptLossTests : ServerTest
{
    private static readonly (string Path, string Field, string More)[] Conversations =
    [
        (Chat, "messages", """ "truncate": true """), ("/v1/messages", "messages", """ "truncate": true, "max_tokens": 300 """),
        ("/v1/responses", "input", """ "truncation": "auto" """), ("/api/chat", "messages", """ "options": {} """),
    ];

    [Theory, InlineData(false), InlineData(true)]
    public async Task Every_API_tells_how_many_messages_the_model_has_not_read(bool streams)
    {
        foreach (var (path, field, more) in Conversations)
        {
            var (header, body) = await SendAsync(path, $"{more}, \"{field}\": {Talk(61)}", streams, LossHeaders.DroppedMessages);
            var prompt = ScriptedWorkers.Tokenizer.Decode(Router.Loop.Requests[^1].Prompt.ToArray());
            Assert.InRange(header, 1, 59);
            Assert.Equal(Enumerable.Range(0, 61).Count(i => !prompt.Contains($"Note {i}.", StringComparison.Ordinal)), header);
            Assert.Contains($"\"dropped_messages\":{header}", body);
        }
    }

    [Fact]
    public async Task A_conversation_that_fills_nine_tenths_of_the_context_is_read_whole()
    {
        var messages = $$"""[{"role": "user", "content": "Zora{{Words(400)}}"}, {"role": "assistant", "content": "Yes."}, {"role": "user", "content": "Who?"}]""";
        foreach (var (path, field, more) in Conversations)
        {
            var (header, body) = await SendAsync(path, $"{more}, \"{field}\": {messages}", streams: false, LossHeaders.DroppedMessages);
            Assert.InRange(Router.Loop.Requests[^1].Prompt.Length, 410, 480);
            Assert.Equal((0, false), (header, body.Contains("dropped", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_detached_answer_has_the_number_in_its_first_and_last_chunk()
    {
        var events = await AskAsync(Chat, $$""" "messages": {{Talk(61)}}, "truncate": true, "stream": true, "mesh": {"detach": true} """, "mesh");
        Assert.NotEmpty(At(events[..1], "mesh.dropped_messages"));
        Assert.Equal(At(events[..1], "mesh.dropped_messages"), At(events[1..], "mesh.dropped_messages"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Messages_that_another_server_does_not_get_are_counted(bool streams)
    {
        await AddAsync("first", $"{First.Url}");
        var (header, _) = await SendAsync("/api/chat", $"\"messages\": {Talk(601)}", streams, LossHeaders.DroppedMessages, "model");
        Assert.InRange(header, 1, 599);
        Assert.Equal(601 - ChatsOf(First)[^1].Body["messages"]!.AsArray().Count, header);
    }

    [Theory]
    [InlineData("/v1/completions", """ "prompt": ["LONG", "short", "LONG"], "truncate": true """, 2)]
    [InlineData("/completion", """ "prompt": "LONG", "truncate": true """, 1)]
    [InlineData("/api/generate", """ "prompt": "LONG", "raw": true, "truncate": true """, 1)]
    [InlineData("/api/generate", """ "prompt": "Hi", "context": [600 TOKENS] """, 1)]
    [InlineData("/api/generate", """ "prompt": "Hi", "context": [430 TOKENS] """, 0)]
    [InlineData("/api/embed", """ "input": ["LONG", "short", "LONG"] """, 2)]
    [InlineData("/api/embed", """ "input": "short" """, 0)]
    [InlineData("/api/embeddings", """ "prompt": "LONG" """, 1)]
    [InlineData("/v1/embeddings", """ "input": "LONG", "truncate": true """, 1)]
    [InlineData("/embedding", """ "content": "LONG", "truncate": true """, 1)]
    [InlineData("/v1/rerank", """ "query": "a", "documents": ["LONG", "b"], "truncate": true """, 1)]
    public async Task Inputs_that_lose_tokens_are_counted(string path, string fields, int truncated)
    {
        fields = fields.Replace("LONG", Words(600)).Replace("600 TOKENS", Tokens(600)).Replace("430 TOKENS", Tokens(430));
        Assert.Equal(truncated, (await SendAsync(path, fields, streams: false, LossHeaders.TruncatedInputs)).Header);

        static string Tokens(int count) => string.Join(',', ScriptedWorkers.Tokenizer.Encode(Words(count)));
    }

    [Fact]
    public async Task Texts_that_are_cut_for_another_server_are_counted()
    {
        var embed = First.Routes["/v1/embeddings"];
        First.Routes["/v1/embeddings"] = call => call.Body["input"]!.AsArray().Any(text => $"{text}".Length > 2000)
            ? call.ErrorAsync(400, "This model's maximum context length is 500 tokens. However, your request has 600 input tokens.")
            : embed(call);
        await AddAsync("first", $"{First.Url}");
        var fields = $$""" "input": ["short", "{{Words(600)}}"] """;
        Assert.Equal(1, (await SendAsync("/api/embed", fields, streams: false, LossHeaders.TruncatedInputs, "model")).Header);
    }

    internal static string Talk(int count) =>
        JsonSerializer.Serialize(Enumerable.Range(0, count).Select(i => new { role = i % 2 == 0 ? "user" : "assistant", content = $"Note {i}.{Words(8)}" }));

    private static string Words(int count) => string.Concat(Enumerable.Repeat(" the", count));

    private async Task<(int Header, string Body)> SendAsync(string path, string fields, bool streams, string header, string model = "mesh")
    {
        using var response = await PostAsync(path, $"{fields}, \"stream\": {(streams ? "true" : "false")}", model);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return (response.Headers.TryGetValues(header, out var values) ? int.Parse(values.Single(), CultureInfo.InvariantCulture) : 0, body);
    }
}
