using Mesh.Contracts.Experts;
using Mesh.Ledger.Leases;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Governance;

public sealed class ConfigurationFollowerTests
{
    [Fact]
    public async Task A_join_changes_only_the_experts_and_a_lease_or_another_vote_leaves_them_alone()
    {
        await using var router = await RouterHost.StartAsync();
        var first = Configurations.Of(1);
        await router.GovernAsync(first);
        await Eventually.HoldsAsync(() => !router.Experts.JoinedAtEachCall.IsEmpty);
        var routing = router.Sessions.Routing.Current;

        router.Node.Lease = LeaseState.Held;
        var joined = first with { Machines = [new("sam", "key", [ExpertId.Parse("sam")], Own: false)] };
        router.Node.Configuration = joined;
        await Eventually.HoldsAsync(() => router.Experts.JoinedAtEachCall.Contains(1));
        Assert.Same(routing, router.Sessions.Routing.Current);

        await router.GovernAsync(joined with { Version = 2, Routing = Configurations.Quarantine("sam") });
        await router.GovernAsync(Configurations.Of(3));
        await Eventually.HoldsAsync(() => router.Experts.JoinedAtEachCall.Last() == 0);
        Assert.Equal([0, 1, 0], router.Experts.JoinedAtEachCall);
    }
}
