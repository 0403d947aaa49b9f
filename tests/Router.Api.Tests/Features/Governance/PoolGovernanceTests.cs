using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Learning;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Learning;

namespace Router.Api.Tests.Features.Governance;

/// <summary>The default pool has alpha and beta, and a second one has one and two.</summary>
public sealed class PoolGovernanceTests : IAsyncLifetime
{
    private static readonly string Second = new('e', 64);
    private static readonly string[] Both = ["one", "two"];

    private LearningRouter _learning = null!;

    private RouterHost Router => _learning.Host;

    public async Task InitializeAsync()
    {
        var experts = new ScriptedWorkers();
        foreach (var (family, name) in new[] { (experts.Family, "alpha"), (experts.Family, "beta"), (Second, "one"), (Second, "two") })
        {
            experts.Family = family;
            experts.PutToy(name, seed: 1);
        }
        _learning = await LearningRouter.StartOverAsync(experts);
    }

    public async Task DisposeAsync() => await _learning.DisposeAsync();

    [Fact]
    public async Task A_quarantine_holds_in_whatever_pool_its_expert_is()
    {
        await Router.GovernAsync(Configurations.Of(1, Configurations.Quarantine("one")));
        var refused = await RouterHost.ErrorAsync(await Router.PostAsync("/v1/completions", """{"model": "one", "prompt": "Hi"}"""), 503);
        Assert.Contains("quarantined", refused.GetProperty("message").GetString());
        Assert.Equal(1, Router.Services.GetRequiredService<IAppliedVersion>().Applied);
    }

    [Fact]
    public async Task Each_pool_runs_and_shows_its_own_settings()
    {
        await Router.GovernAsync(Configurations.Of(1, new() { Ensemble = new() { ["k"] = 3 } }) with { Pools = Of(new() { Phase = 0 }) });
        Assert.Equal((2, 1), ((await _learning.AskAsync()).Weights.Length, (await _learning.AskAsync(mesh: new { trace = true, experts = Both })).Weights.Length));

        var pool = await Router.Client.GetFromJsonAsync<JsonElement>("/mesh/pool?model=two");
        Assert.Equal((Second, false), (pool.GetProperty("family").GetString(), pool.GetProperty("default").GetBoolean()));
        Assert.Equal(0, pool.GetProperty("phase").GetProperty("set").GetInt32());
        Assert.NotEqual(3, pool.GetProperty("ensemble").GetProperty("k").GetInt32());
        Assert.True(JsonElement.DeepEquals(pool, (await Router.StatusAsync()).GetProperty("pools")[1]));
        await RouterHost.ErrorAsync(await Router.Client.GetAsync("/mesh/pool?model=none"), 404);
    }

    [Fact]
    public async Task A_canary_measures_only_its_pool_and_there_only_answers_that_mix()
    {
        await Router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new()) { Pool = new(Second, new() { Phase = 0 }) }));
        Assert.Equal(2, (await _learning.AskAsync(mesh: new { trace = true, experts = (string[]?)null })).Weights.Length);
        Assert.Equal(0, Report()["candidate"]!["sessions"]!.GetValue<long>());

        await _learning.AskAsync(model: "one");
        Assert.Single((await _learning.AskAsync(mesh: new { trace = true, experts = Both })).Weights);
        Assert.Equal(1, Report()["candidate"]!["sessions"]!.GetValue<long>());
        Assert.Equal("""{"model":"mesh","experts":["one","two"]}""", Report()["target"]!.ToJsonString());
    }

    [Fact]
    public async Task A_canary_for_a_pool_that_is_not_there_says_so()
    {
        await Router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new()) { Pool = new(new('c', 64), new() { Phase = 0 }) }));
        Assert.Equal("No model of the pool cccccccccccc can answer.", (string?)Report()["refusal"]);
    }

    [Fact]
    public async Task An_expert_of_a_new_family_passes_its_canary_when_it_is_loaded_unless_it_is_taken_out()
    {
        ExpertSpec spec = new() { Id = ExpertId.Parse("new"), ModelPath = "new.gguf" };
        await Router.GovernAsync(Configurations.Of(1, null, new(0.5, Configurations.Proposal, new() { Experts = new() { Admitted = [spec] } })));
        Assert.False((bool)Report()["check"]!["has_passed"]!);

        Router.Experts.Family = new('d', 64);
        Router.Experts.PutToy("new", seed: 1);
        await Signals.UntilAsync(() => (bool)Report()["check"]!["has_passed"]!, "it has passed");
        await Router.Directory.SetOfflineAsync(spec.Id, true, default);
        Assert.Equal("The expert 'new' is offline or in quarantine.", (string?)Report()["refusal"]);
    }

    [Fact]
    public void A_family_that_becomes_the_default_one_keeps_its_learning_settings_beside_those_of_the_default_pool()
    {
        var configuration = Configurations.Of(1, new() { Learning = new() { Ignored = [new(1, 2)] } }) with
        {
            Pools = Of(new() { Learning = new() { Method = LearningMethod.Off, Ignored = [new(5, 6)] } }),
        };

        var learning = configuration.For(Second, isDefault: true).Routing.Learning!;

        Assert.Equal(LearningMethod.Off, learning.Method);
        Assert.Equal([new(1, 2), new(5, 6)], learning.Ignored!);
    }

    [Fact]
    public async Task Ratings_count_in_their_own_pool()
    {
        var before = await FingerprintAsync();
        for (var round = 0; round < 3; round++)
            foreach (var expert in Both)
                Assert.Equal("yes", await _learning.RateAsync((await _learning.AskAsync(model: expert)).Id, expert == "two" ? "up" : "down"));

        Assert.All(await _learning.ExportAsync(), lesson => Assert.Equal(Second, lesson.Decision.Pool));
        Assert.Equal(before, await FingerprintAsync());
        Assert.Equal("two", (await _learning.SelectAmongAsync(Both))[0].Expert);
        await Router.GovernAsync(Configurations.Of(1) with { Pools = Of(new() { Learning = new() { Method = LearningMethod.Off } }) });
        Assert.Equal(0.5, (await _learning.SelectAmongAsync(Both))[0].Weight, 3);
        Assert.Equal(LearningMethod.Regression, (await _learning.StatusAsync()).Method);

        async Task<string?> FingerprintAsync() => (await Router.AskAsync("/v1/completions", new { prompt = "Hi", max_tokens = 1 })).GetProperty("system_fingerprint").GetString();
    }

    private static Dictionary<string, PoolSettings> Of(PoolSettings second) => new() { [Second] = second };

    private JsonNode Report() => Router.Services.GetRequiredService<ICanaryReport>().Report()!;
}
