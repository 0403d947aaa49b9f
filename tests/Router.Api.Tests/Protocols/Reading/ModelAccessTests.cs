using Mesh.Testing;
using Router.Api.Tests.Features.Usage;
using static Router.Api.Tests.Features.Usage.KeyCalls;

namespace Router.Api.Tests.Protocols.Reading;

public sealed class ModelAccessTests(LimitedRouter router) : IClassFixture<LimitedRouter>
{
    [Theory]
    [InlineData(Chat, Hi), InlineData(Chat, Hi + ", 'stream': true"), InlineData(Chat, Hi + ", 'mesh': {'background': true}")]
    [InlineData("/v1/completions", "'prompt': 'Hi'"), InlineData("/v1/responses", "'input': 'Hi'"), InlineData("/completion", "'prompt': 'Hi'")]
    [InlineData("/v1/messages", Hi + ", 'max_tokens': 9"), InlineData("/v1/messages/count_tokens", Hi), InlineData("/apply-template", Hi)]
    [InlineData("/v1/embeddings", "'input': 'Hi'"), InlineData("/embedding", "'content': 'Hi'"), InlineData("/v1/rerank", "'query': 'a', 'documents': ['b']")]
    [InlineData("/v1/tokenize", "'text': 'Hi'"), InlineData("/v1/detokenize", "'tokens': [5]"), InlineData("/tokenize", "'content': 'Hi'")]
    [InlineData("/api/chat", Hi), InlineData("/api/generate", "'prompt': 'Hi'"), InlineData("/api/generate", "'keep_alive': -1")]
    [InlineData("/api/embed", "'input': 'Hi'"), InlineData("/api/embeddings", "'prompt': 'Hi'"), InlineData("/api/show", "'verbose': false")]
    public async Task Every_api_goes_by_what_a_name_means(string path, string fields)
    {
        var key = router.Add(new(["FIRST"]));
        foreach (var model in new[] { "beta", "SECOND", "beta:latest", "second", "mesh", "duo", "panel" })
        {
            var refused = await router.Host.CallAsync(key, path, $"'model': '{model}', {fields}");
            Assert.True(refused.Status == 404 && refused.Text.Contains("It is limited to: FIRST."), $"{model}: {refused.Text}");
        }
        Assert.Empty(router.Host.Loop.Requests);
        var allowed = await router.Host.CallAsync(key, path, $"'model': 'alpha:latest', {fields}");
        Assert.True(allowed.Status == 200, allowed.Text);
    }

    [Theory]
    [InlineData(Chat, Hi), InlineData("/v1/tokenize", "'text': 'Hi'"), InlineData("/v1/detokenize", "'model': 'unknown', 'tokens': [5]")]
    [InlineData("/props", null), InlineData("/slots?model=beta", null), InlineData("/v1/models/second", null)]
    [InlineData("/api/generate", "'model': 'beta', 'keep_alive': 0"), InlineData("/api/pull", "'model': 'beta', 'stream': false")]
    public async Task The_default_model_and_requests_without_a_prompt_are_refused_too(string path, string? fields) =>
        Assert.Contains("may not use the model", (await router.Host.CallAsync(router.Add(new(["alpha"])), path, fields)).Text);

    [Theory, InlineData(Chat, Hi), InlineData("/api/chat", Hi), InlineData("/v1/embeddings", "'input': 'Hi'")]
    public async Task A_refusal_leaves_one_record(string path, string fields)
    {
        var key = router.Add(new(["alpha"]));
        Assert.Equal(404, (await router.Host.CallAsync(key, "/v1/models/beta")).Status);
        Assert.Equal(404, (await router.Host.CallAsync(key, path, $"'model': 'second', {fields}")).Status);
        await Eventually.AnswersAsync(async () => (await router.Host.CallAsync(key, "/mesh/requests")).Text.Contains("beta"), "it is recorded");
        var record = Assert.Single((await router.Host.CallAsync(key, "/mesh/requests")).Json.GetProperty("requests").EnumerateArray());
        Assert.Equal(("refused", "model_not_found"), (record.GetProperty("outcome").GetString(), record.GetProperty("error").GetString()));
    }

    [Theory]
    [InlineData("mesh", "", 200), InlineData("panel", "", 200), InlineData("mesh", "'consensus': 2", 200), InlineData("mesh", "'experts': ['gamma']", 200)]
    [InlineData("mesh", "'experts': ['gamma', 'second']", 404), InlineData("panel", "'escalate': 'beta'", 404)]
    [InlineData("mesh", "'k': 1", 404), InlineData("gamma", "'consensus': 2, 'escalate': 'alpha'", 404), InlineData("alpha", "", 404)]
    public async Task An_ensemble_answers_as_it_is_composed_but_gives_no_member_away(string model, string mesh, int status)
    {
        var reply = await router.Host.CallAsync(router.Add(new(["mesh", "panel", "gamma"])), Chat, $"'model': '{model}', {Hi}, 'mesh': {{{mesh}}}");
        Assert.True(reply.Status == status, reply.Text);
        Assert.Equal(status == 404, reply.Text.Contains("model_not_found"));
    }

    [Theory, InlineData("/v1/models", "data", "id"), InlineData("/api/tags", "models", "name"), InlineData("/api/ps", "models", "name")]
    [InlineData("/mesh/experts", "experts", "id")]
    public async Task Lists_show_only_what_the_key_may_use(string path, string list, string field)
    {
        var names = (await router.Host.CallAsync(router.Add(new(["first", "gone"])), path)).Json.GetProperty(list).EnumerateArray()
            .Select(model => model.GetProperty(field).GetString()!.Replace(":latest", "")).ToHashSet();
        Assert.Contains("alpha", names);
        Assert.Subset(new HashSet<string> { "alpha", "first" }, names);
    }
}
