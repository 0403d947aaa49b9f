using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Images;

[Trait("Suite", "Full")]
public sealed class ImagesOverStreams(SeeingOverStreams mesh, ITestOutputHelper output) : ImageContract(mesh, output), IClassFixture<SeeingOverStreams>;

[Trait("Suite", "Full")]
public sealed class ImagesOverActorCalls(SeeingOverActors mesh, ITestOutputHelper output) : ImageContract(mesh, output), IClassFixture<SeeingOverActors>;

public abstract class ImageContract(SeeingMesh mesh, ITestOutputHelper output)
{
    /// <summary>In nats, as for text. Another image makes whole nats.</summary>
    private const double Rounding = 0.15;

    private static readonly object Question = new { type = "text", text = "What is in this picture?" };
    private static readonly object City = new { type = "object", properties = new { city = new { type = "string" } }, required = new[] { "city" } };
    private static readonly object[] Tools = [new { type = "function", function = new { name = "get_weather", description = "The weather.", parameters = City } }];

    private HttpClient Router => mesh.Missing is { } reason ? throw new SkipException(reason) : mesh.Router;

    [SkippableTheory, InlineData("gemma3"), InlineData("gemma4"), InlineData("qwen35"), InlineData("qwen3vl")]
    public async Task Conversations_at_the_same_time_get_the_probabilities_of_llama_server(string model)
    {
        await using var peer = new LlamaServer(TodayModels.Path(model), "--mmproj", TodayModels.Projector(model));
        var first = User(NoiseImage.Part(301, 203, 1), Question);
        JsonObject[] requests =
        [
            Chat(model, first),
            Chat(model, User(Question, NoiseImage.Part(301, 203, 2))),
            Chat(model, User(NoiseImage.Part(17, 40, 3), NoiseImage.Part(1000, 900, 4), Question)),
            Chat(model, first, new { role = "assistant", content = string.Concat(Enumerable.Repeat("A heron. ", 70)) }, User(Question, NoiseImage.Part(200, 420, 5), Question)),
            Chat(model, User(Question)),
            // Gemma 3's template has no tools, so each server tells of them in its own words.
            With(Chat(model, first), "tools", model == "gemma3" ? [] : Tools),
            // The tiny Gemmas have two equally likely tokens for each sign of JSON, so the servers soon go different ways.
            With(With(Chat(model, first), "max_tokens", 1), "response_format", new { type = "json_schema", json_schema = new { name = "place", schema = City } }),
        ];
        await peer.ReadyAsync();
        var right = new List<JsonElement>();
        foreach (var request in requests)
            right.Add(await AskAsync(peer.Client, request));
        Assert.InRange(Distance(right[0], await AskAsync(peer.Client, Chat(model, User(NoiseImage.Part(301, 203, 2), Question)))), Rounding, double.PositiveInfinity);

        // The second time, the caches have them.
        for (var round = 0; round < 2; round++)
            foreach (var (i, answer) in (await Task.WhenAll(requests.Select(request => AskAsync(Router, request)))).Index())
            {
                output.WriteLine($"{model} {i}: {PromptTokens(answer)} tokens, {Cached(answer)} cached, off by {Distance(right[i], answer):0.000}");
                Assert.Equal(PromptTokens(right[i]), PromptTokens(answer));
                Assert.InRange(Distance(right[i], answer), 0, Rounding);
            }
    }

    [SkippableTheory, InlineData("auto", "1024"), InlineData("low", "256"), InlineData("high", "4096")]
    public async Task Each_detail_of_a_photo_gets_the_probabilities_of_llama_server_with_that_limit(string detail, string limit)
    {
        const string Model = "qwen35";
        await using var peer = new LlamaServer(TodayModels.Path(Model), "--mmproj", TodayModels.Projector(Model), "--image-max-tokens", limit);
        var url = $"data:image/bmp;base64,{Convert.ToBase64String(NoiseImage.Bmp(1400, 1050, 13))}";
        var request = Chat(Model, User(new { type = "image_url", image_url = new { url, detail } }, Question));
        await peer.ReadyAsync();
        var (right, answer) = (await AskAsync(peer.Client, request), await AskAsync(Router, request));
        Assert.Equal(PromptTokens(right), PromptTokens(answer));
        Assert.InRange(Distance(right, answer), 0, Rounding);
    }

    [SkippableTheory, InlineData("gemma3"), InlineData("qwen35")]
    public async Task A_later_turn_does_not_read_the_image_again(string model)
    {
        var first = User(NoiseImage.Part(400, 300, 6), Question);
        var answer = await AskAsync(Router, Chat(model, first));
        var later = await AskAsync(Router, Chat(model, first, new { role = "assistant", content = "A heron." }, User(Question)));
        Assert.InRange(Cached(later), PromptTokens(answer) - "What is in this picture? assistant think think".Length, int.MaxValue);
    }

    [SkippableFact]
    public async Task An_answer_about_an_image_follows_a_schema_or_calls_a_tool()
    {
        var turn = User(NoiseImage.Part(90, 90, 7), Question);
        var format = new { type = "json_schema", json_schema = new { name = "bird", schema = new { @enum = new[] { "owl", "jay" } } } };
        Assert.Matches("^\"(owl|jay)\"", Message(await AskAsync(Router, With(Chat("gemma3", turn), "response_format", format))).GetProperty("content").GetString());
        var call = Message(await AskAsync(Router, With(With(Chat("qwen35", turn), "tools", Tools), "logit_bias", new Dictionary<int, int> { [0] = 15 })));
        Assert.Equal("get_weather", call.GetProperty("tool_calls")[0].GetProperty("function").GetProperty("name").GetString());
    }

    [SkippableTheory, InlineData("mesh", "qwen35"), InlineData("both", "gemma3 sibling")]
    public async Task An_ensemble_gives_an_image_to_the_experts_that_see(string model, string experts)
    {
        var answer = await AskAsync(Router, With(Chat(model, User(NoiseImage.Part(90, 90, 8), Question)), "mesh", new { trace = true }));
        Assert.Equal(experts, string.Join(' ', Votes(answer).Select(vote => vote.GetProperty("expert").GetString()).Distinct().Order()));
        Assert.Equal("17 + 25 = 42", await Router.AskAsync("What is 17 + 25?"));
    }

    [SkippableTheory, InlineData("arithmetic", "read only text"), InlineData("misfit", "was made for a qwen3 model"), InlineData("gemma3", "invalid_image")]
    public async Task A_refusal_names_its_cause(string model, string words)
    {
        var cut = new { type = "image_url", image_url = new { url = $"data:image/bmp;base64,{Convert.ToBase64String(NoiseImage.Bmp(90, 90, 9)[..9000])}" } };
        using var response = await Router.PostAsJsonAsync("/v1/chat/completions", Chat(model, User(cut, Question)));
        Assert.Contains(words, await response.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task More_photos_at_once_than_an_expert_caches_are_all_answered()
    {
        var requests = Enumerable.Range(100, 20).Select(seed => Chat("gemma3", User(NoiseImage.Part(1500, 1500, seed), Question))).ToList();
        Assert.Single((await Task.WhenAll(requests.Select(request => AskAsync(Router, request)))).DistinctBy(PromptTokens));
    }

    [SkippableFact]
    public async Task A_receipt_and_a_count_cover_the_image()
    {
        using var folder = new TemporaryFolder();
        var (file, image) = (Path.Combine(folder.Path, "answer.json"), Path.Combine(folder.Path, "image.bmp"));
        var request = Chat("gemma3", User(NoiseImage.Part(90, 90, 11), Question));
        using var counted = await Router.PostAsJsonAsync("/v1/tokenize", request);
        var answer = await AskAsync(Router, With(request, "mesh", new { receipt = true }));
        Assert.Equal(PromptTokens(answer), (await counted.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("count").GetInt32());
        await File.WriteAllTextAsync(file, answer.GetRawText());
        foreach (var seed in new[] { 11, 12 })
        {
            await File.WriteAllBytesAsync(image, NoiseImage.Bmp(90, 90, seed));
            var (code, said) = await MeshTool.RunAsync(mesh.Data, "verify", file, "--image", image);
            Assert.True(code == 0 == (seed == 11), said);
        }
    }

    [SkippableFact]
    public async Task A_joined_machine_sees_and_its_stream_goes_on_at_another_replica()
    {
        using var folder = new TemporaryFolder();
        File.Copy(TodayModels.Path("gemma4"), Path.Combine(folder.Path, "model.gguf"));
        File.Copy(TodayModels.Projector("gemma4"), Path.Combine(folder.Path, "mmproj-F32.gguf"));
        await using var machine = new JoinedProcess(Path.Combine(folder.Path, "data"), await mesh.InviteAsync("sam", "--own"), models: Path.Combine(folder.Path, "model.gguf"));
        (await Router.PostAsync("/mesh/experts/gemma4/offline", null)).EnsureSuccessStatusCode();
        await Eventually.HoldsAsync(async () => await mesh.TryAskAsync("gemma4") is not null, "the machine answers for the expert", MeshRun.Limit, () => machine.Said);

        using var answer = await LongAnswer.BeginAsync(Router, new[] { NoiseImage.Part(700, 500, 10), Question }, "gemma4", length: 700);
        (await Router.PostAsync("/mesh/experts/gemma4/online", null)).EnsureSuccessStatusCode();
        await Eventually.AnswersAsync(async () => await mesh.TryAskAsync("gemma4") is not null && await mesh.IsReadyAsync("gemma4"), "the worker's replica is back", MeshRun.Limit);
        machine.Kill();
        await answer.FinishAsync();
    }

    private static object User(params object[] content) => new { role = "user", content };

    private static JsonObject Chat(string model, params object[] messages) => JsonSerializer.SerializeToNode(
        new { model, messages, temperature = 0, max_tokens = 8, logprobs = true, top_logprobs = 20, chat_template_kwargs = new { enable_thinking = false } })!.AsObject();

    private static JsonObject With(JsonObject request, string field, object value)
    {
        request[field] = JsonSerializer.SerializeToNode(value);
        return request;
    }

    private static async Task<JsonElement> AskAsync(HttpClient server, JsonObject request)
    {
        using var response = await server.PostAsJsonAsync("/v1/chat/completions", request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonElement.Parse(body);
    }

    private static JsonElement Message(JsonElement answer) => answer.GetProperty("choices")[0].GetProperty("message");

    private static IEnumerable<JsonElement> Votes(JsonElement answer) =>
        answer.GetProperty("choices")[0].GetProperty("mesh").GetProperty("tokens").EnumerateArray().SelectMany(token => token.GetProperty("votes").EnumerateArray());

    private static int PromptTokens(JsonElement answer) => answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32();

    private static int Cached(JsonElement answer) => answer.GetProperty("usage").GetProperty("prompt_tokens_details").GetProperty("cached_tokens").GetInt32();

    /// <summary>The greatest difference in the three likeliest tokens of each place, for as long as both wrote the same.</summary>
    private static double Distance(JsonElement right, JsonElement found)
    {
        var differences = new List<double>();
        foreach (var (theirs, ours) in Places(right).Zip(Places(found)))
        {
            differences.AddRange(theirs.Top.Take(3).Select(top => Math.Abs(top.Log - ours.Top.FirstOrDefault(same => same.Token == top.Token, ("", -100)).Item2)));
            if (theirs.Chosen != ours.Chosen)
                break;
        }
        return differences.Max();

        static IEnumerable<(string? Chosen, (string Token, double Log)[] Top)> Places(JsonElement answer) =>
            from place in answer.GetProperty("choices")[0].GetProperty("logprobs").GetProperty("content").EnumerateArray()
            let top = place.GetProperty("top_logprobs").EnumerateArray().Select(one => (one.GetProperty("token").GetString()!, one.GetProperty("logprob").GetDouble()))
            select (place.GetProperty("token").GetString(), top.ToArray());
    }
}
