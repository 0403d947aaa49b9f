using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Operations on the memories that every caller gets.</summary>
public static class MemoryChanges
{
    /// <summary>Of one proposal. Voters have to read them all.</summary>
    public const int MaxHashes = 32;

    /// <summary>Null: the operation is not about memories.</summary>
    public static IReadOnlyList<string>? HashesOf(Operation operation) => (operation as ShareMemories)?.Hashes ?? (operation as UnshareMemories)?.Hashes;

    internal static MeshConfiguration Apply(Operation operation, MeshConfiguration before)
    {
        var (hashes, shared) = (HashesOf(operation) ?? [], before.SharedMemories ?? []);
        Change.Require(hashes.Count is > 0 and <= MaxHashes, $"A proposal must name 1 to {MaxHashes} memories.");
        Change.Require(hashes.All(hash => hash is not null && SignedAct.IsHash(hash)), "A memory must be given as its hash, 64 lowercase hex digits.");
        Change.Require(hashes.Distinct().Count() == hashes.Count, "A memory is named twice.");
        string[] after = [.. operation is ShareMemories ? shared.Union(hashes) : shared.Except(hashes)];
        Change.Require(after.Length != shared.Count, operation is ShareMemories ? "These memories are already shared." : "None of these memories is shared.");
        return before.WithSharedMemories(after);
    }

    internal static IEnumerable<string> Added(MeshConfiguration before, MeshConfiguration after) => (after.SharedMemories ?? []).Except(before.SharedMemories ?? []);

    internal static string? ReachOf(Operation operation) => HashesOf(operation) is null ? null : "Every caller's questions that match these memories";
}
