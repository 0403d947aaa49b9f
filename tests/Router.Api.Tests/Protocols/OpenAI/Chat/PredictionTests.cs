using System.ClientModel;
using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Chat;
using OpenAI;
using OpenAI.Chat;
using Router.Api.Tests.Protocols.Thoughts;
using Router.Api.Tests.Servers;

#pragma warning disable OPENAI001 // predictions are still marked experimental

namespace Router.Api.Tests.Protocols.OpenAI.Chat;

public sealed class PredictionTests(ThinkingModel thinking) : ServerTest, IClassFixture<ThinkingModel>
{
    private const string Sum = """ "messages": [{"role": "user", "content": "What is 17 + 25?"}], "temperature": 0 """, Details = "usage.completion_tokens_details";

    [Theory]
    [InlineData("\"text\"", "prediction"), InlineData("{\"type\": \"content\"}", "prediction.content")]
    [InlineData("{\"type\": \"file\", \"content\": \"a\"}", "prediction.type"), InlineData("{\"content\": 1}", "prediction.content")]
    [InlineData("{\"content\": [\"a\"]}", "prediction.content[0]"), InlineData("{\"content\": [{\"type\": \"image_url\"}]}", "prediction.content[0].type")]
    [InlineData("{\"content\": [{\"type\": \"text\"}]}", "prediction.content[0].text"), InlineData("{\"content\": \"LONG\"}", "prediction.content")]
    public async Task A_wrong_or_oversized_prediction_is_refused_with_its_field(string prediction, string field)
    {
        var fields = $"{Question}, \"prediction\": {prediction.Replace("LONG", new('a', Prediction.MaxLength + 1))}";
        Assert.Equal(field, (await RouterHost.ErrorAsync(await PostAsync(Chat, fields, "mesh"), 400)).GetProperty("param").GetString());
    }

    [Fact]
    public async Task Parts_are_joined_without_a_BOM_and_CRLF_comes_in_both_forms()
    {
        var (_, ignored) = await Router.SendAsync(Chat,
            $"{Question}, 'prediction': {{'type': 'content', 'content': [{{'type': 'text', 'text': '\\ufeffa\\r'}}, {{'type': 'text', 'text': '\\nb'}}]}}");
        Assert.Equal("", ignored);
        int[] both = [.. ScriptedWorkers.Tokenizer.Encode("a\nb"), int.MaxValue, .. ScriptedWorkers.Tokenizer.Encode("a\r\nb")];
        Assert.Equal(both, Router.Loop.Requests[^1].Prediction.ToArray());
    }

    [Fact]
    public async Task The_OpenAI_client_gets_the_same_text_and_the_counts_streamed_or_not()
    {
        await using var router = await RouterHost.StartRealAsync(["arithmetic"]);
        var client = new ChatClient("mesh", new ApiKeyCredential("none"), new OpenAIClientOptions { Endpoint = new(router.Address, "v1") });
        ChatMessage[] messages = [new UserChatMessage("What is 17 + 25?")];
        ChatCompletionOptions With(string text) => new() { Temperature = 0, OutputPrediction = ChatOutputPrediction.CreateStaticContentPrediction(text) };
        var plain = (await client.CompleteChatAsync(messages, new() { Temperature = 0 })).Value;
        var (text, tokens) = (plain.Content[0].Text, plain.Usage.OutputTokenCount);

        var right = (await client.CompleteChatAsync(messages, With(text))).Value;
        Assert.Equal((text, tokens, 0), (right.Content[0].Text, right.Usage.OutputTokenCount, right.Usage.OutputTokenDetails.RejectedPredictionTokenCount));
        Assert.InRange(right.Usage.OutputTokenDetails.AcceptedPredictionTokenCount, 1, tokens);

        var updates = await client.CompleteChatStreamingAsync(messages, With("Nothing of this will come.")).ToListAsync();
        Assert.Equal(text, string.Concat(updates.SelectMany(update => update.ContentUpdate).Select(part => part.Text)));
        Assert.Equal(tokens, updates[^1].Usage.OutputTokenCount);
        Assert.InRange(updates[^1].Usage.OutputTokenDetails.RejectedPredictionTokenCount, 1, 100);
    }

    [Fact]
    public async Task Each_choice_gets_the_prediction_and_their_counts_add_up_beside_the_reasoning()
    {
        await using var router = await thinking.StartAsync("<think>\n40 and 2.\n</think>\n\nIt is 42.");
        var told = new ConcurrentDictionary<object, bool>(ReferenceEqualityComparer.Instance);
        router.Loop.Before = (_, _) =>
        {
            foreach (var request in router.Loop.Requests.Where(request => !request.Prediction.IsEmpty && told.TryAdd(request, true)))
                request.OnPredicted!(3, 5);
            return Task.CompletedTask;
        };
        var answer = EventsOf((await router.SendAsync(Chat, $"{Question}, 'n': 2, 'prediction': {{'type': 'content', 'content': 'It is 42.'}}")).Body);
        Assert.Equal(("6", "10"), (At(answer, $"{Details}.accepted_prediction_tokens"), At(answer, $"{Details}.rejected_prediction_tokens")));
        Assert.NotEqual("0", At(answer, $"{Details}.reasoning_tokens"));
        Assert.Equal($"{2 * ScriptedWorkers.Tokenizer.Encode(router.Loop.Answer).Length}", At(answer, "usage.completion_tokens"));
    }

    [Fact]
    public async Task Another_mesh_gets_the_prediction_and_tells_its_counts()
    {
        await using var other = await RouterHost.StartRealAsync(["arithmetic"]);
        await AddAsync("other", $"{other.Address}");
        var text = At(await AskAsync(Chat, Sum, "arithmetic"), "choices.0.message.content");
        var answer = await AskAsync(Chat, $"{Sum}, \"prediction\": {JsonSerializer.Serialize(new { type = "content", content = text })}", "arithmetic");
        Assert.Equal(text, At(answer, "choices.0.message.content"));
        Assert.InRange(int.Parse(At(answer, $"{Details}.accepted_prediction_tokens")), 1, int.Parse(At(answer, "usage.completion_tokens")));
    }

    [Fact]
    public async Task Other_servers_answer_without_it()
    {
        await AddAsync("first", $"{First.Url}");
        var answer = await AskAsync(Chat, $$"""{{Question}}, "prediction": {"type": "content", "content": "Rome"}""");
        Assert.Equal((Answer, "0"), (At(answer, "choices.0.message.content"), At(answer, $"{Details}.accepted_prediction_tokens")));
        Assert.All(ChatsOf(First), call => Assert.Null(call.Body["prediction"]));
    }
}
