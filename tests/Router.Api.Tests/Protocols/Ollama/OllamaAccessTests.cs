using Mesh.Accounts.Keys;
using Mesh.Platform.Keys;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Protocols.Ollama;

public sealed class OllamaAccessTests
{
    [Fact]
    public async Task Keys_roles_and_rate_limits_hold()
    {
        using var keys = new TemporaryKeys(ApiKeyRole.User);
        await using var router = await RouterHost.StartAsync(
            experts: null, null, $"--{ApiKeys.FileSetting}={keys.File}", "--Mesh:Router:RequestsPerMinute=2");
        Assert.Contains("Ollama is running", await router.Client.GetStringAsync("/"));
        await router.Client.GetAsync("/api/tags").RefusalAsync(401);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", keys.Key);
        Assert.Equal("success", (await router.Client.OneAsync("pull", "{'model':'alpha'}")).Text("status"));
        Assert.Contains("admin role", await router.Client.CurlAsync("pull", "{'model':'hf.co/a/b'}").RefusalAsync(403));
        await router.Client.GetAsync("/api/version").RefusalAsync(429);
    }

    [Fact]
    public async Task Where_experts_are_added_by_vote_a_pull_names_the_proposal()
    {
        await using var router = await RouterHost.StartAsync();
        await router.GovernAsync(Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } });
        Assert.Matches(@"mesh propose admit-expert b-q8_0-\w{8} --model hf:a/b:Q8_0$", await router.Client.CurlAsync("pull", "{'model':'hf.co/a/b:Q8_0'}").RefusalAsync(403));
        Assert.Equal(3, router.Directory.List().Count);
    }

    [Fact]
    public async Task A_bad_name_is_a_400_for_a_pull_and_never_a_500()
    {
        await using var router = await RouterHost.StartAsync();
        string[] names =
        [
            " ", "a b", "../a", "/a", "a/", "a:b:c", "a:", "\u00e9", @"a\u0000", "hf:", "hf:a", "hf.co/", "hf.co/a", "hf.co/a/..", "hf.co/a/b--c", "hf.co/-a/b", "hf.co/a/b c",
            "hf.co/a/b:Q4 K", "hf.co/a/b/readme.md", "hf:a/b@", "hf:a/b/../c.gguf", "hf.co/a/%00", "hf.co/datasets/a/b", "hf.co/a/" + new string('b', 200),
        ];
        foreach (var name in names)
        {
            Assert.Contains("invalid model name", await router.Client.CurlAsync("pull", $"{{'model':'{name}'}}").RefusalAsync(400));
            await router.Client.CurlAsync("show", $"{{'model':'{name}'}}").RefusalAsync(404);
        }
        Assert.Equal(3, router.Directory.List().Count);
    }

    [Theory, InlineData(""), InlineData(@"a\u0000b"), InlineData("hf:"), InlineData("hf:a/b c"), InlineData("hf.co/a/..")]
    public async Task A_bad_name_registers_no_expert_either(string name)
    {
        await using var router = await RouterHost.SharedAsync();
        var error = await RouterHost.ErrorAsync(await router.PostAsync("/mesh/experts", $$"""{"id":"new","model_path":"{{name}}"}"""), 400);
        Assert.Equal("model_path", error.GetProperty("param").GetString());
    }

    [Fact]
    public async Task A_page_cannot_post_a_form()
    {
        await using var router = await RouterHost.SharedAsync();
        foreach (var (origin, status) in new[] { ("https://example.org", 403), (router.Address.GetLeftPart(UriPartial.Authority), 415) })
        {
            router.Client.DefaultRequestHeaders.Remove("Origin");
            router.Client.DefaultRequestHeaders.Add("Origin", origin);
            await router.Client.CurlAsync("generate", "{'model':'mesh','prompt':'Hi'}").RefusalAsync(status);
        }
        Assert.Empty(router.Loop.Requests);
    }
}
