using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Router.Api.Fleets;
using Router.Api.Tests.State;
using static Router.Api.Tests.Fleets.MeshDemandTests;

namespace Router.Api.Tests.Fleets;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class RouterFleetTests(PostgresServer server)
{
    [SkippableFact]
    public async Task The_demand_is_the_sum_over_the_routers()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        var (one, two) = (await routers.StartAsync("one"), await routers.StartAsync("two"));
        await WhileAnsweringAsync(one, routers.LoopOf(one), () => WhileAnsweringAsync(two, routers.LoopOf(two), () =>
            Eventually.HoldsAsync(async () => await ReadAsync(one) == (2, 2) && await ReadAsync(two) == (2, 2), "both count both")));
    }

    [SkippableFact]
    public async Task A_new_router_is_unready_until_it_has_read_the_blocked_texts_once()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        await routers.Database.CloseAsync();
        var router = await routers.StartAsync("one");
        var journal = SharedRouters.JournalOf(router);
        using var drain = ActivatorUtilities.CreateInstance<RouterDrain>(router.Services);
        await Eventually.HoldsAsync(() => router.Directory is { IsComplete: true, IsStarting: false });
        Assert.Contains("blocked texts", (await drain.CheckHealthAsync(new())).Description);

        await routers.Database.OpenAsync();
        await Eventually.HoldsAsync(async () => (await drain.CheckHealthAsync(new())).Status == HealthStatus.Healthy, "it is ready");
        await routers.Database.CloseAsync();
        await Eventually.HoldsAsync(() => journal.IsFailing);
        Assert.Equal(HealthStatus.Healthy, (await drain.CheckHealthAsync(new())).Status);
    }
}
