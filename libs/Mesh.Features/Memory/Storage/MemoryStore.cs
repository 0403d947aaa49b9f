using Mesh.Store;

namespace Mesh.Features.Memory.Storage;

/// <summary>Keeps the memories in the database, and the <see cref="MemoryTable"/> equal to them.</summary>
public sealed class MemoryStore(Database database, FormerState former, MemoryTable table, TimeProvider time)
    : TableCache<StoredMemory>(database, former, Tables.Memories, time)
{
    protected override (string Id, string Owner) KeyOf(StoredMemory row) => (row.Id, row.Owner);

    protected override void OnChanged(StoredMemory[] before, StoredMemory[] after) => table.Replace(before, after);
}
