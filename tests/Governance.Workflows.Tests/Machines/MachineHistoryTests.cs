using Governance.Workflows.Status;
using Mesh.Testing;

namespace Governance.Workflows.Tests.Machines;

public sealed class MachineHistoryTests
{
    [Fact]
    public async Task The_history_tells_of_an_invitation_a_join_and_a_revocation_also_after_a_restart()
    {
        using var data = new TemporaryFolder();
        await using var lab = await MachineLab.MakeAsync(data.Path);
        await lab.JoinAsync("sam");
        await lab.RevokeAsync("sam");
        await using var restarted = await lab.ReadLedgerAsync();
        Assert.Equal(
            ["The machine sam was revoked, ada, It left.", "The machine sam joined, sam, It offers sam.",
                "The untrusted machine sam was invited, ada, "],
            HistoryEvents.Of(restarted.State, 50).Select(one => $"{one.Title}, {one.By}, {one.Reason}"));
    }
}
