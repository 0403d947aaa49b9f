using System.Text.Json;
using System.Text.Json.Nodes;
using Router.Api.Tests.Protocols.Reading;
using Router.Api.Tests.Protocols.Reading.Images;
using static Router.Api.Tests.Sources.SourceMesh;

namespace Router.Api.Tests.Sources;

[Trait("Suite", "Full")]
public sealed class TokenLoopTests(SourceMesh mesh) : SourceContract(mesh, Source.TokenLoop);

[Trait("Suite", "Full")]
public sealed class LlamaSourceTests(SourceMesh mesh) : SourceContract(mesh, Source.LlamaServer);

[Trait("Suite", "Full")]
public sealed class UncountedSourceTests(SourceMesh mesh) : SourceContract(mesh, Source.WithoutCounts);

/// <summary>What a client can rely on, whichever source writes the answer.</summary>
public abstract class SourceContract(SourceMesh mesh, Source source) : IClassFixture<SourceMesh>
{
    private const string Chat = "/v1/chat/completions";

    private static readonly object[] Tools = [new { type = "function", function = new { name = "look", parameters = new { type = "object" } } }];

    [SkippableFact]
    public async Task The_listed_tokens_spell_the_text_and_have_ids_where_the_source_has_them()
    {
        var answer = await AskAsync(Gemma, "/completion", new { prompt = "Hi", grammar = "root ::= \"Good day\"", n_probs = 2, n_predict = 16 });
        var tokens = answer["completion_probabilities"]!.AsArray();
        Assert.Equal(("Good day", "Good day"), ($"{answer["content"]}", string.Concat(tokens.Select(token => token!["token"]))));
        Assert.All(tokens, token => Assert.Equal(source == Source.TokenLoop, token!["id"] is not null));
    }

    [SkippableFact]
    public async Task Reasoning_comes_apart_from_the_text()
    {
        var body = new { messages = new[] { User("Hi") }, max_tokens = 8, temperature = 0, chat_template_kwargs = new { enable_thinking = true } };
        var message = (await AskAsync(Qwen, Chat, body))["choices"]![0]!["message"]!;
        Assert.NotEmpty($"{message["reasoning_content"]}");
        Assert.Empty($"{message["content"]}");
    }

    [SkippableTheory, InlineData(Gemma), InlineData(Qwen)]
    public async Task A_later_system_message_is_read_as_words_of_the_user_where_it_is_refused(string model) => Assert.Equal(
        await ReadAsync(model, User("One\n\nTwo\n\nThree")), await ReadAsync(model, User("One"), User("Two"), Turn("system", "Three")));

    [SkippableFact]
    public async Task Two_turns_of_the_user_become_one_where_roles_must_alternate() =>
        Assert.Equal(await ReadAsync(Gemma, User("One\n\nTwo")), await ReadAsync(Gemma, User("One"), User("Two")));

    [SkippableTheory, InlineData(Gemma), InlineData(Qwen)]
    public async Task A_call_that_was_cut_off_is_read(string model) => Assert.True(
        await ReadAsync(model, [User("Hi"), .. Call("{\"path\": \"a long name")]) > await ReadAsync(model, [User("Hi"), .. Call("{")]));

    [SkippableFact]
    public async Task A_model_that_knows_no_tools_answers_in_text_after_a_repeated_call()
    {
        object[] messages = [User("Hi"), .. Call("{}"), .. Call("{}")];
        Assert.Null((await AskAsync(Gemma, Chat, new { messages, tools = Tools, max_tokens = 4 }))["choices"]![0]!["message"]!["tool_calls"]);
    }

    [SkippableTheory, InlineData(Gemma), InlineData(Qwen)]
    public async Task A_damaged_history_is_answered(string model)
    {
        var (router, faults) = (await mesh.OfAsync(source, model), new List<string>());
        foreach (var (seed, path) in DamagedHistory.Paths.SelectMany(path => Enumerable.Repeat(path, 8)).Index())
        {
            // A server shows no tools to a template that has none.
            using var body = new ByteArrayContent(new DamagedHistory(path, new(seed)).Write(mayHaveTools: model == Qwen, maxTokens: 16));
            body.Headers.ContentType = new("application/json");
            using var response = await router.Client.PostAsync(path, body);
            // These models take about a token for each letter, so a few histories are simply too long.
            if (await response.Content.ReadAsStringAsync() is var text && !response.IsSuccessStatusCode && !text.Contains($" {Context} "))
                faults.Add($"{path}, seed {seed}: {text}");
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [SkippableFact]
    public async Task A_WebP_is_read_like_a_PNG() => Assert.Equal(
        await ReadAsync(Qwen, Image(DamagedHistory.Pixel)), await ReadAsync(Qwen, Image("UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA==")));

    [SkippableFact]
    public async Task A_broken_image_is_refused_only_in_the_question()
    {
        object[] messages = [Image(DamagedHistory.Pixel[..60])];
        await ReadAsync(Gemma, messages[0], User("Go on."));
        using var refused = await (await mesh.OfAsync(source, Gemma)).PostAsync(Chat, JsonSerializer.Serialize(new { messages }));
        Assert.Contains("invalid_image", await refused.Content.ReadAsStringAsync());
    }

    [SkippableFact]
    public async Task Low_detail_gives_an_image_256_tokens()
    {
        var photo = TestImages.DataUrl(TestImages.Noise(640));
        Assert.Equal(20 * 20 - 256, await ReadAsync(Qwen, Image(photo, "high")) - await ReadAsync(Qwen, Image(photo, "low")));
    }

    [SkippableTheory, InlineData(false), InlineData(true)]
    public async Task Old_turns_go_until_the_answer_has_room(bool isLoopOfCalls)
    {
        var (messages, text) = (new List<object> { User("Begin.") }, string.Concat(Enumerable.Repeat("more text ", 15)));
        foreach (var more in new[] { 12, 2, 2, 2, 2, 200 })
        {
            for (var i = 0; i < more; i++)
                messages.AddRange(isLoopOfCalls ? Call("{}", text) : [Turn("assistant", "Yes."), User(text)]);
            var options = new { num_predict = 600, temperature = 0 };
            var answer = await AskAsync(Gemma, "/api/chat", new { messages, options, stream = false, format = new { @enum = new[] { 1 } } });
            Assert.InRange((int)answer["prompt_eval_count"]!, 200, Context - options.num_predict);
        }
    }

    [SkippableTheory, InlineData(Gemma), InlineData(Qwen)]
    public async Task The_count_is_that_of_the_answers_prompt(string model)
    {
        var image = new { type = "image", source = new { type = "base64", data = DamagedHistory.Pixel } };
        var body = new { max_tokens = 1, messages = new[] { User(new[] { image }), Turn("system", "Be brief."), User("Hi") } };
        var usage = (await AskAsync(model, "/v1/messages", body))["usage"]!;
        Assert.Equal((int)usage["input_tokens"]! + (int)usage["cache_read_input_tokens"]!,
            (int)(await AskAsync(model, "/v1/messages/count_tokens", body))["input_tokens"]!);
    }

    private static object Turn(string role, object content) => new { role, content };

    private static object User(object content) => Turn("user", content);

    private static object Image(string url, string detail = "auto") => User(new[] { new { type = "image_url", image_url = new { url, detail } } });

    private static object[] Call(string arguments, string result = "Done.") =>
        [new { role = "assistant", tool_calls = new[] { new { function = new { name = "look", arguments } } } }, Turn("tool", result)];

    /// <returns>The tokens of the prompt.</returns>
    private async Task<int> ReadAsync(string model, params object[] messages) =>
        (int)(await AskAsync(model, Chat, new { messages, max_tokens = 1, temperature = 0 }))["usage"]!["prompt_tokens"]!;

    private async Task<JsonNode> AskAsync(string model, string path, object fields)
    {
        var body = JsonSerializer.SerializeToNode(fields)!;
        body["model"] = model;
        return JsonObject.Create(await (await mesh.OfAsync(source, model)).AskAsync(path, body))!;
    }
}
