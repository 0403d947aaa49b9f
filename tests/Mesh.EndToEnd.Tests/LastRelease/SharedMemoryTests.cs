using Mesh.Governance.Operations;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>It has a mesh of its own, because the release of format 6 cannot verify a ledger of format 10.</summary>
[Trait("Suite", "Full")]
public sealed class SharedMemoryTests(MeshForFormat6 mesh) : IClassFixture<MeshForFormat6>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [SkippableFact]
    public async Task The_command_and_a_machine_of_the_release_go_on_after_64_memories_are_shared()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        await using var machine = new JoinedProcess(Path.Combine(mesh.Data, "sam"), await mesh.InviteAsync("sam"), program: mesh.Release.Tool);
        await mesh.AnswersAsync("sam", machine);
        foreach (var hashes in Enumerable.Range(0, 64).Select(i => $"{i:x64}").Chunk(MemoryChanges.MaxHashes))
        {
            var sharing = await people.ProposeAsync("ada", new ShareMemories(hashes));
            Assert.Contains("share_memories", await mesh.Release.RunAsync(mesh.Data, "show", sharing, "--json"));
            await people.ApproveAsync(sharing, "ben", "cleo");
            await people.PromotedAsync(sharing, Limit);
        }

        await mesh.Release.RunAsync(mesh.Data, "status");
        var proposal = await mesh.Release.VoteInAsync(mesh.Data, "rate-limit", "3000");
        var kept = Path.Combine(mesh.Data, "sam", "nodes", "sam", "configuration.json");
        await Eventually.HoldsAsync(() => Task.FromResult(File.Exists(kept) && File.ReadAllText(kept).Contains(proposal)), "sam has the new version", Limit, () => machine.Said);
        Assert.Contains("sam (untrusted)", await mesh.Release.RunAsync(mesh.Data, "verify", await Receipts.RecordedAsync(mesh.Router, mesh.Data, "sam")));
    }
}
