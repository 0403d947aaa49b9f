using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Tests.Operations;

public sealed class MemoryChangeTests
{
    private MeshConfiguration _now = People.Configuration;

    [Fact]
    public void Memories_are_shared_and_unshared_and_leave_nothing_behind()
    {
        Apply(new ShareMemories(Hashes(1, 2)));
        Assert.Equal($"shared_memories.{3:x64}", Assert.Single(Apply(new ShareMemories(Hashes(2, 2))).Diff).Path);
        Assert.Equal(Hashes(1, 3), _now.SharedMemories);
        Assert.All(Apply(new UnshareMemories(Hashes(1, 3))).Diff, field => Assert.Null(field.After));
        Assert.Null(_now.SharedMemories);
        Assert.Equal(People.Configuration with { Version = _now.Version, Voted = new() }, _now);
    }

    [Fact]
    public void Sharing_promotes_nothing_and_promoting_neither_shares_nor_unshares()
    {
        Apply(new ShareMemories(Hashes(1, 1)));
        Assert.Empty(_now.Promotions);
        foreach (var hash in Hashes(1, LabelSettings.MostPromotions + 1))
            Apply(new PromoteValue(hash, "memory", 100, "It is ours."));
        Assert.Equal(Hashes(1, 1), _now.SharedMemories);
        Refused("expiry", new PromoteValue($"{2:x64}", "memory", 1, "It is ours."));
        Apply(new UnshareMemories(Hashes(1, 1)));
        Assert.Equal(LabelSettings.MostPromotions, _now.Labels!.Promotions.Count);
    }

    [Fact]
    public void Their_number_is_bounded()
    {
        for (var shared = 0; shared < VotedSettings.MaxSharedMemories; shared += MemoryChanges.MaxHashes)
            Apply(new ShareMemories(Hashes(shared, MemoryChanges.MaxHashes)));
        Refused("At most 256", new ShareMemories(Hashes(1000, 1)));
    }

    [Fact]
    public void Anything_but_a_few_distinct_hashes_that_change_something_is_refused()
    {
        Apply(new ShareMemories(Hashes(1, 1)));
        Refused("1 to 32", new ShareMemories([]));
        Refused("1 to 32", new ShareMemories(Hashes(1, 33)));
        Refused("hex digits", new UnshareMemories([.. Hashes(1, 1), "The port is 80."]));
        Refused("hex digits", new ShareMemories([null!]));
        Refused("twice", new ShareMemories([.. Hashes(2, 1), .. Hashes(2, 1)]));
        Refused("already shared", new ShareMemories(Hashes(1, 1)));
        Refused("None of these", new UnshareMemories(Hashes(2, 1)));
    }

    private static string[] Hashes(int first, int count) => [.. Enumerable.Range(first, count).Select(i => $"{i:x64}")];

    private void Refused(string words, Operation operation) => Assert.Contains(words, Assert.Throws<ActRefusedException>(() => Apply(operation)).Message);

    private Change Apply(Operation operation)
    {
        var change = Change.Of(operation, _now);
        _now = change.After;
        return change;
    }
}
