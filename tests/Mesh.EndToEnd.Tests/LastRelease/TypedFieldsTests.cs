using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Texts;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>It has a mesh of its own, because the new format cannot be taken back.</summary>
[Trait("Suite", "Full")]
public sealed class TypedFieldsTests(MeshForFormat20 mesh) : IClassFixture<MeshForFormat20>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [SkippableFact]
    public async Task A_released_machine_holds_the_new_format_back_and_is_later_told_to_upgrade()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        string[] machines = [.. Enumerable.Range(0, 16).Select(i => $"{i:x64}")];
        var large = new TuneModels([new(ExpertId.Parse("a")) { Machines = machines }, new(ExpertId.Parse("b")) { Machines = machines }]);
        await using var sam = new JoinedProcess(Path.Combine(mesh.Data, "sam"), await mesh.InviteAsync("sam"), program: mesh.Release.Tool);
        await mesh.AnswersAsync("sam", sam);
        Assert.Equal((HttpStatusCode.Conflict, ActCode.UpgradeNeeded), await people.TryProposeAsync("ada", large));

        await people.RevokeAsync("ada", "sam");
        var proposal = await people.ProposeAsync("ada", large);
        await people.ApproveOpenAsync(proposal, "ben", "cleo");
        await Eventually.AnswersAsync(() => people.IsCommittedAsync(EntryIds.Report(proposal, EntryIds.EffectStep)), "the nodes run it", Limit);
        var (code, said) = await MeshTool.RunProgramAsync(mesh.Release.Tool, mesh.Data, ["ledger", "verify"]);
        Assert.True(code == NewerFormatException.ExitCode, $"The released command must ask for an upgrade. It ended with {code}: {said}");

        var (folder, token) = (Path.Combine(mesh.Data, "kim"), await mesh.InviteAsync("kim"));
        await using var released = new JoinedProcess(folder, token, program: mesh.Release.Tool);
        Assert.NotEqual(0, await released.ExitAsync(Limit));
        Assert.Contains("Upgrade", released.Said);
        await using var upgraded = new JoinedProcess(folder, token);
        await mesh.AnswersAsync("kim", upgraded);
    }
}

public sealed class MeshForFormat20() : MeshForARelease(ReleaseBuild.OfFormat20);
