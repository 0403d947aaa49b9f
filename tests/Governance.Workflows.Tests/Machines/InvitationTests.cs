using Mesh.Governance.Acts;
using Mesh.Governance.State;
using Mesh.Testing;

namespace Governance.Workflows.Tests.Machines;

public sealed class InvitationTests : IAsyncLifetime
{
    private readonly TemporaryFolder _data = new();
    private MachineLab _lab = null!;

    private IEnumerable<string> Machines => (_lab.Ledger.State.Configuration!.Machines ?? []).Select(machine => machine.Name);

    private IEnumerable<string> Invited => _lab.Ledger.State is var state
        ? state.Invitations.Values.Where(invitation => state.IsOpen(invitation, state.Time)).Select(invitation => invitation.Act.Machine) : [];

    public async Task InitializeAsync() => _lab = await MachineLab.MakeAsync(_data.Path);

    public async Task DisposeAsync()
    {
        await _lab.DisposeAsync();
        _data.Dispose();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_revocation_ends_the_earlier_invitations_of_its_name_also_after_a_restart(bool hasJoined)
    {
        var (first, second) = (await _lab.InviteAsync("sam"), await _lab.InviteAsync("sam"));
        await _lab.InviteAsync("tom");
        if (hasJoined)
            await _lab.Office.JoinAsync(second, default);

        await _lab.RevokeAsync("sam");

        Assert.Equal(["tom"], Invited);
        await AssertWithdrawnAsync(first);
        Assert.Equal(ActCode.NotFound, (await Assert.ThrowsAsync<ActRefusedException>(() => _lab.RevokeAsync("sam"))).Code);
        await RestartAsync();
        var third = await _lab.InviteAsync("sam");
        await AssertWithdrawnAsync(first);
        await _lab.Office.JoinAsync(third, default);
        await _lab.DeliverAsync();
        Assert.Equal(["sam"], _lab.Known);
    }

    [Fact]
    public async Task No_machine_is_invited_under_the_name_of_the_default_model()
    {
        Assert.Contains("default model", (await Assert.ThrowsAsync<ActRefusedException>(() => _lab.InviteAsync("mesh"))).Message);
        Assert.Empty(Invited);
    }

    [Fact]
    public async Task The_other_invitations_of_a_machine_that_has_joined_are_not_open()
    {
        await _lab.InviteAsync("sam");
        await _lab.JoinAsync("sam");
        Assert.Empty(Invited);
    }

    [Fact]
    public async Task A_ledger_in_which_a_machine_came_back_by_an_earlier_invitation_still_opens()
    {
        var first = await _lab.InviteAsync("sam");
        await _lab.JoinAsync("sam");
        await _lab.RevokeAsync("sam");
        // As governance appended it before format 43.
        await _lab.Ledger.Log.AppendAsync(Drafts.Join(SignedAct.Parse<MachineRequest>(first), isOwn: false), default);

        await RestartAsync();

        Assert.Equal(["sam"], Machines);
    }

    private async Task AssertWithdrawnAsync(string request)
    {
        Assert.Contains("withdrawn", (await Assert.ThrowsAsync<ActRefusedException>(() => _lab.Office.JoinAsync(request, default))).Message);
        Assert.Empty(Machines);
    }

    private async Task RestartAsync()
    {
        var read = await _lab.ReadLedgerAsync();
        await _lab.Ledger.Log.DisposeAsync();
        _lab.Ledger.Open(read);
    }
}
