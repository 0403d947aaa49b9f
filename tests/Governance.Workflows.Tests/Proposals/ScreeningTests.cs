using Governance.Workflows.Proposals;
using Governance.Workflows.Tests.Witnessing;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;

namespace Governance.Workflows.Tests.Proposals;

public sealed class ScreeningTests
{
    [Fact]
    public async Task A_key_can_be_revoked_while_the_router_is_down_and_the_proposer_is_warned()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.StopNodeAsync("router");
        Assert.Contains("could not confirm", await ScreenAsync(mesh, mesh.Ledger.State.ChangeOf(new RevokeApiKey("ann", "It leaked."))));
    }

    [Fact]
    public async Task The_same_limit_again_is_refused_although_the_ledger_would_replay_it()
    {
        await using var mesh = await IdleMesh.StartAsync();
        var limited = Change.Of(new SetRateLimit(9, "ben"), Change.Of(new SetRateLimit(5, "ann"), mesh.Configuration).After).After;
        var again = Change.Of(new SetRateLimit(5, "ann"), limited);
        Assert.Equal(Change.Nothing, (await Assert.ThrowsAsync<ActRefusedException>(() => ScreenAsync(mesh, again))).Message);
    }

    private static Task<string?> ScreenAsync(IdleMesh mesh, Change change) =>
        new ProposalScreening(mesh.Ledger, mesh.Calling, mesh.Node("governance"), mesh.Time).ScreenAsync(change, default);
}
