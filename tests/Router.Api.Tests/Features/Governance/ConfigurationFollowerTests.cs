using Mesh.Contracts.Experts;
using Mesh.Ledger.Leases;

namespace Router.Api.Tests.Features.Governance;

public sealed class ConfigurationFollowerTests
{
    [Fact]
    public async Task A_join_changes_only_the_experts_and_a_lease_or_another_vote_leaves_them_alone()
    {
        await using var router = await RouterHost.StartAsync();
        var (first, sam) = (Configurations.Of(1), ExpertId.Parse("sam"));
        await router.GovernAsync(first);
        var routing = router.Sessions.Routing.Current;

        var joined = first with { Machines = [new("sam", "key", [sam], Own: false)] };
        router.Node.Configuration = joined;
        await router.Directory.UntilAsync(() => router.Directory.IsUntrusted(sam));
        Assert.Same(routing, router.Sessions.Routing.Current);

        // The table gets another list with each call of the directory, even if that changes nothing.
        var wanted = router.Directory.Now.Wanted;
        router.Node.Lease = LeaseState.Held;
        await router.GovernAsync(joined with { Version = 2, Routing = Configurations.Quarantine("sam") });
        await router.GovernAsync(joined with { Version = 3 });
        Assert.Same(wanted, router.Directory.Now.Wanted);

        await router.GovernAsync(Configurations.Of(4));
        await router.Directory.UntilAsync(() => router.Directory.Find(sam) is null);
    }
}
