using Mesh.Contracts.Records;
using Mesh.Features.Requests;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Admin;

public sealed class WhyTests
{
    /// <summary>Somebody else's request, which read 9,000 tokens again in 27 of its 40 seconds.</summary>
    internal static void AddSlow(RouterHost router, string model = "mesh") => router.Services.GetRequiredService<RequestLog>().Add(new(
        "key:other", new("chatcmpl-slow", DateTimeOffset.UtcNow.AddMinutes(-1), model)
        {
            Key = "other",
            PromptTokens = 10_000,
            CompletionTokens = 100,
            ReadSeconds = 30,
            WriteSeconds = 10,
            CacheMiss = new(MissReason.StartChanged, 9000, 12),
        }));

    /// <summary>A request that waited 3 of its 4 seconds for a laptop, until the desktop took over.</summary>
    internal static void AddTakenOver(RouterHost router) => router.Services.GetRequiredService<RequestLog>().Add(new(
        "key:other", new("chatcmpl-moved", DateTimeOffset.UtcNow.AddMinutes(-1), "smol")
        {
            PromptTokens = 30,
            CompletionTokens = 10,
            ReadSeconds = 3.25,
            WriteSeconds = 0.75,
            Replicas = [new("smol", "smol", "worker-1") { HostName = "desktop", Tokens = 10 }, new("smol", "laptop", "laptop")],
            Absences = [new("laptop") { TakenOverBy = "desktop", ReadSeconds = 3 }],
        }));

    [Fact]
    public async Task Without_a_period_a_report_covers_the_last_thousand_requests_and_says_since_when()
    {
        await using var router = await RouterHost.StartAsync();
        var first = router.Clock.GetUtcNow().AddHours(-1);
        for (var i = 0; i < 1300; i++)
            router.Services.GetRequiredService<RequestLog>().Add(new("ann", new($"id-{i}", first.AddSeconds(i), "mesh") { Background = i >= 1200 }));
        var (usual, whole) = (await AskAsync(""), await AskAsync($"?since={first.UtcDateTime:O}"));
        Assert.Equal((1000, first.AddSeconds(200), 1200), (usual.Requests, usual.Since, whole.Requests));
        Assert.Equal("id-3", (await AskAsync("?id=id-3")).Request!.Id);

        async Task<WaitReport> AskAsync(string query) => (await router.Client.GetFromJsonAsync($"/mesh/why{query}", RecordJson.Default.WaitReport))!;
    }

    [Fact]
    public async Task An_admin_hears_of_all_requests_and_a_user_only_of_their_own()
    {
        using var keys = new TemporaryKeys();
        using var data = new TemporaryFolder();
        var user = new ApiKeyFile(keys.File).Add("sam", ApiKeyRole.User);
        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:ApiKeysFile={keys.File}", $"--Mesh:Data={data.Path}");
        AddSlow(router);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", user);
        (await router.Client.PostAsJsonAsync("/v1/completions", new { model = "mesh", prompt = "x", max_tokens = 1 })).EnsureSuccessStatusCode();
        Assert.True(await AskAsync("") is { Requests: 1, Causes: [] });
        Assert.Equal("sam", (await AskAsync("?id=2"))!.Request!.Key);
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/mesh/why?id=chatcmpl-slow"), 404);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", keys.Key);
        Assert.True(await AskAsync("") is { Requests: 2, Causes: [{ Kind: CauseKind.ChangingPrompt, LostSeconds: 27 }] });
        Assert.True(await AskAsync("?id=chatcmpl-slow") is { Requests: 1, Request.Number: 1, Causes.Count: 1 });
        Assert.True(await AskAsync("?until=0001-01-01") is { Requests: 0 });

        Task<WaitReport?> AskAsync(string query) => router.Client.GetFromJsonAsync($"/mesh/why{query}", RecordJson.Default.WaitReport);
    }

    [Theory, InlineData("since=morning", 400), InlineData("since=2026-02-02&until=2026-02-01", 400), InlineData("id=nothing", 404)]
    public async Task A_wrong_query_is_refused(string query, int status)
    {
        await using var router = await RouterHost.SharedAsync();
        await RouterHost.ErrorAsync(await router.Client.GetAsync($"/mesh/why?{query}"), status);
    }
}
