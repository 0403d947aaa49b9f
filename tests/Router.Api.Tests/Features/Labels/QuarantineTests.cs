using System.Text.Json;
using Mesh.Contracts.Labels;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Features.Labels;

public sealed class QuarantineTests : IDisposable
{
    private const string Chat = "/v1/chat/completions", Answer = "The capital of Australia is Sydney, which everybody knows who has ever been there.";
    private const string Conversation = $$"""[{"role":"user","content":"Where?"},{"role":"assistant","content":"{{Answer}}"},{"role":"user","content":"Really?"}]""";
    private static readonly string Hash = ValueHash.Of(Answer);
    private readonly LabelHost _host = new() { Answer = Answer };

    /// <summary>An expert that cheated took part, as was found out later.</summary>
    [Fact]
    public async Task An_answer_that_is_quarantined_later_is_refused_until_somebody_answers_for_it_once()
    {
        await using var router = await _host.StartAsync();
        router.Node.Configuration = Configurations.Of(1);
        var id = (await router.AskAsync(Chat, new { messages = new[] { new { role = "user", content = "Where?" } } })).GetProperty("id").GetString()!;
        Assert.False(LabelHost.LabelsOf(router).Quarantine("chatcmpl-none", "It cheated."));
        Assert.True(LabelHost.LabelsOf(router).Quarantine(id, "It cheated."));

        await RefusedAsync(router, "");
        _host.Overrides["override/1"] = Hash;
        _host.Overrides["override/2"] = new('a', 64);
        await RefusedAsync(router, "override/2", "override_refused");
        using (var allowed = await GoOnAsync(router, "override/1"))
        {
            var mesh = JsonDocument.Parse(await allowed.Content.ReadAsStringAsync()).RootElement.GetProperty("mesh");
            Assert.Equal("""{"label":"quarantined","override":{"id":"override/1","member":"ada","reason":"I read it."}}""", mesh.GetRawText());
            Assert.Equal(("quarantined", "override/1"), (LabelHost.LabelOf(allowed), LabelHost.Header(allowed, "x-mesh-override")));
        }
        await RefusedAsync(router, "override/1", "override_refused");
    }

    [Fact]
    public async Task What_is_quarantined_stays_so_over_a_restart_and_is_told()
    {
        string id;
        await using (var router = await _host.StartAsync())
        {
            id = (await router.AskAsync(Chat, new { messages = new[] { new { role = "user", content = "Where?" } } })).GetProperty("id").GetString()!;
            Assert.Equal("derived", (await TellAsync(router)).GetProperty("label").GetString());
            LabelHost.LabelsOf(router).Quarantine(id, "It cheated.");
        }
        await using var restarted = await _host.StartAsync();
        var told = await TellAsync(restarted);
        Assert.Equal(("quarantined", "It cheated."), (told.GetProperty("label").GetString(), told.GetProperty("reason").GetString()));

        async Task<JsonElement> TellAsync(RouterHost router) =>
            (await router.AskAsync("/mesh/labels", new { completions = new[] { id, "chatcmpl-none" } })).GetProperty("labels").EnumerateArray().Single();
    }

    /// <summary>By its hash it is one whoever says it, in each API with its own form of error.</summary>
    [Theory]
    [InlineData(Chat, """{"messages":[{"role":"user","content":"Bad."}]}""")]
    [InlineData("/v1/completions", """{"prompt":"Bad."}""")]
    [InlineData("/v1/responses", """{"input":"Bad."}""")]
    [InlineData("/v1/messages", """{"max_tokens":50,"messages":[{"role":"user","content":"Bad."}]}""")]
    [InlineData("/completion", """{"prompt":"Bad."}""")]
    public async Task Every_API_refuses_it_and_names_it(string path, string json)
    {
        await using var router = await _host.StartAsync();
        var hash = ValueHash.Of("Bad.");
        Assert.True(LabelHost.LabelsOf(router).Quarantine(hash, "It is a trap."));
        using var response = await router.PostAsync(path, json);
        var text = await response.Content.ReadAsStringAsync();
        Assert.Equal(400, (int)response.StatusCode);
        Assert.Contains(hash, text);
        Assert.Contains("It is a trap.", text);
        Assert.Contains(path == "/completion" ? "invalid_request" : "\"code\":\"quarantined_value\"", text);
        Assert.Equal((hash, null), (LabelHost.Header(response, "x-mesh-value"), LabelHost.LabelOf(response)));
    }

    [Fact]
    public async Task A_request_that_names_a_message_so_is_refused_too_and_a_wrong_word_is_an_error()
    {
        await using var router = await _host.StartAsync();
        var error = await RouterHost.ErrorAsync(await router.PostAsync(Chat, """{"messages":[{"role":"user","content":"Hi","mesh":{"label":"quarantined"}}]}"""), 400);
        Assert.Equal("quarantined_value", error.GetProperty("code").GetString());
        error = await RouterHost.ErrorAsync(await router.PostAsync(Chat, """{"messages":[{"role":"user","content":"Hi","mesh":{"label":"bad"}}]}"""), 400);
        Assert.Equal("messages[0].mesh.label", error.GetProperty("param").GetString());
        error = await RouterHost.ErrorAsync(await router.PostAsync(Chat, """{"mesh":{"label":"quarantined"},"messages":[{"role":"user","content":"Hi"}]}"""), 400);
        Assert.Equal("mesh.label", error.GetProperty("param").GetString());
    }

    public void Dispose() => _host.Dispose();

    private static async Task RefusedAsync(RouterHost router, string by, string code = "quarantined_value") =>
        Assert.Equal(code, (await RouterHost.ErrorAsync(await GoOnAsync(router, by), 400)).GetProperty("code").GetString());

    private static Task<HttpResponseMessage> GoOnAsync(RouterHost router, string by) => router.PostAsync(Chat,
        $$"""{"mesh":{"labels":true{{(by.Length > 0 ? $",\"override\":\"{by}\"" : "")}}},"messages":{{Conversation}}}""");
}
