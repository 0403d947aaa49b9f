using Mesh.Contracts.Experts;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Fleets;
using Router.Api.Tests.Workers;
using static Router.Api.Tests.Features.Batches.BatchCalls;

namespace Router.Api.Tests.Features.Batches;

[Trait("Suite", "CI")]
public sealed class BatchLimitTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task A_key_is_kept_to_its_models()
    {
        var key = Keys.Add("ann", limits: new(Models: ["alpha"]));
        await using var router = await StartAsync();
        var batch = await router.As(key).EndedAsync(await router.Client.SubmitAsync([Question("a", model: "alpha"), Question("b", model: "beta")]), "failed");
        Assert.Contains("may not use the model 'beta'", (string?)batch["errors"]!["data"]![0]!["message"]);
    }

    [Fact]
    public async Task A_spent_budget_pauses_a_batch_until_it_is_raised()
    {
        var key = Keys.Add("ann", limits: new(TokensPerDay: 200));
        await using var router = await StartAsync();
        var id = await router.As(key).SubmitAsync(Questions(60));
        Assert.Contains("of its 200 tokens per day", await router.Client.PausedAsync(id));
        Assert.InRange(router.Loop.Requests.Count, 1, 30);
        Keys.SetLimits("ann", _ => KeyLimits.None);
        router.Clock.Advance(TimeSpan.FromSeconds(2));
        await router.RunThroughPausesAsync(id);
        await router.Client.AnsweredAsync(id, 60);
    }

    [Fact]
    public async Task A_revoked_key_runs_no_further_line()
    {
        var (admin, key) = (Keys.Add("lead", ApiKeyRole.Admin), Keys.Add("ann"));
        await using var router = await StartAsync();
        var gate = new Gate(router.Loop);
        await router.As(key).SubmitAsync(Questions(60));
        await Eventually.HoldsAsync(() => router.Pool.Queue is { Running: 16, Waiting: 8 });
        Keys.Revoke("ann");
        router.Clock.Advance(TimeSpan.FromSeconds(2));
        gate.Open();
        await Eventually.AnswersAsync(async () => await router.As(admin).GetStringAsync($"{BatchesUrl}?all=true") is var all
            && all.Contains("was revoked") && all.Contains("\"completed\":24"), "it is paused");
        Assert.Equal(24, router.Loop.Requests.Count);
    }

    [Fact]
    public async Task A_small_batch_passes_another_users_large_one_and_both_count_as_demand()
    {
        var (ann, bob) = (Keys.Add("ann"), Keys.Add("bob"));
        await using var router = await StartAsync();
        var gate = new Gate(router.Loop);
        var large = await router.As(ann).SubmitAsync(Questions(300));
        await gate.HoldsAsync(16);
        await router.As(bob).SubmitAsync([.. Enumerable.Range(0, 8).Select(i => Line($"{i}", new { prompt = "Hi", max_tokens = 3 }, "/v1/completions"))],
            "/v1/completions");
        await Eventually.AnswersAsync(async () => (await MeshDemandTests.ReadAsync(router)).Requests == 24 + 8, "all count");
        gate.Open();
        await router.As(ann).AnsweredAsync(large, 300);
        Assert.DoesNotContain(router.Loop.Requests.Skip(60), request => request.MaxTokens == 3);
    }

    [Theory, InlineData("alpha"), InlineData("beta")]
    public async Task A_batch_waits_for_its_model_and_its_other_models_do_not(string away)
    {
        await using var router = await RouterHost.StartAsync();
        await router.PutAsync(away, ExpertState.Refused, "The file is gone.");
        var id = await router.Client.SubmitAsync([.. Enumerable.Range(1, 80).Select(i => Question($"row {i}", model: i % 2 == 0 ? "alpha" : "beta"))]);
        await router.RunThroughPausesAsync(id, now => CountsOf(now) == (80, 40, 0) && $"{now["mesh"]!["paused"]}".Contains(away));
        await router.PutAsync(away, ExpertState.Ready);
        await router.RunThroughPausesAsync(id);
        await router.Client.AnsweredAsync(id, 80);
    }

    [Fact]
    public async Task Results_that_overfill_a_quota_are_kept()
    {
        await using var router = await RouterHost.StartAsync(
            new ScriptedLoop(), builder => builder.Services.AddSingleton(new DocumentLimits(UserBytes: 40_000)));
        await router.Client.AnsweredAsync(await router.Client.SubmitAsync(Questions(50)), 50);
        Assert.Equal("quota_exceeded", await router.Client.TryUploadAsync("more.txt", [1]).CodeAsync(400));
    }

    private Task<RouterHost> StartAsync() => RouterHost.StartAsync(
        new ScriptedWorkers("alpha", "beta"), new ScriptedLoop(), $"--Mesh:Data={_data.Path}", $"--Mesh:ApiKeysFile={Keys.FilePath}");
}
