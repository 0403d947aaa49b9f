using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Features.Encoders;
using Mesh.Features.Memory.Search;
using Mesh.Pools;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.Features.Memory;
using static Router.Api.Tests.Fleets.ScriptedFleet;

namespace Router.Api.Tests.Fleets;

public sealed class ParkedExpertTests
{
    private static readonly ExpertId Alpha = ExpertId.Parse("alpha"), Encoder = ExpertId.Parse("encoder");

    [Fact]
    public async Task The_search_has_one_model_whichever_worker_runs_it_and_is_no_demand()
    {
        await using var router = await StartAsync();
        var search = router.Services.GetRequiredService<SearchModels>();
        Assert.Empty(search.List());
        Assert.Null(router.Services.GetRequiredService<EmbedderSuggestion>().For("ann"));

        var identities = new HashSet<string>();
        foreach (var worker in new[] { First, Second })
        {
            await router.ScaleAsync(worker);
            var model = Assert.Single(search.List());
            Assert.NotNull(await model.EmbedAsync(["Who is there?"], default));
            identities.Add(model.Identity);
        }
        Assert.Single(identities);
        Assert.Equal(0, router.Services.GetRequiredService<ModelDirectory>().Demand.Read().Peaks.Max());
    }

    [Fact]
    public async Task A_request_that_wakes_the_fleet_searches_its_memories_when_the_worker_has_come()
    {
        await using var router = await StartAsync();
        await router.Client.RememberAsync();
        var embeddedBefore = -1;
        router.Loop.Before = (_, _) =>
        {
            embeddedBefore = embeddedBefore < 0 ? router.Experts[First.ReplicaOf(Encoder).Value].Embeddings : embeddedBefore;
            return Task.CompletedTask;
        };
        var answer = router.Client.ChatAsync("Which port does billing use?");
        var demand = router.Services.GetRequiredService<ModelDirectory>().WorkerDemand;
        await Signals.UntilAsync(() => answer.IsCompleted || demand.Read().Requests == 1, "the request waits");
        await router.ScaleAsync(First);
        await answer;
        Assert.True(embeddedBefore > 0);
    }

    [Fact]
    public async Task An_audit_has_another_worker_of_the_fleet_load_its_reference()
    {
        await using var router = await StartAsync();
        await router.ScaleAsync(First, Second);
        var references = Create<EqualModels>(Create<ReferenceCopy>(), Create<ModelHashes>());
        var audited = references.Find(First.ReplicaOf(Alpha));
        var none = await Assert.ThrowsAsync<NoEqualModelException>(() => references.OpenAsync(audited, 8, null, default));
        Assert.Equal("not-loaded", none.Reason);
        await router.Directory.UntilAsync(() => router.Directory.Find(Second.ReplicaOf(Alpha))?.State == ExpertState.Ready, "the other worker has it");

        T Create<T>(params object[] parts) => ActivatorUtilities.CreateInstance<T>(router.Services, parts);
    }

    [Fact]
    public async Task A_quarantine_is_shown_for_the_experts_replicas_on_a_fleet()
    {
        await using var router = await StartAsync();
        await router.ScaleAsync(First, Second);
        await router.GovernAsync(Configurations.Of(1, Configurations.Quarantine(Alpha.Value)));
        var listed = (await router.Client.GetFromJsonAsync<JsonNode>("/mesh/experts"))!["experts"]!.AsArray();
        var stopped = listed.Where(expert => (string?)expert!["state"] == "quarantined").ToList();
        Assert.Equal([Alpha.Value, First.ReplicaOf(Alpha).Value, Second.ReplicaOf(Alpha).Value], stopped.Select(expert => (string)expert!["id"]!));
        Assert.All(stopped, expert => Assert.EndsWith("It answers nothing.", (string?)expert!["reason"]));
    }

    private static Task<RouterHost> StartAsync()
    {
        var experts = new ScriptedWorkers(Alpha.Value);
        experts.PutEncoder(Encoder.Value, Checkout.Model("unix"));
        return RouterHost.StartAsync(experts.Parked());
    }
}
