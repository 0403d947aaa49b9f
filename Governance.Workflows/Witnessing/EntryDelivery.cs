using Governance.Workflows.Ledger;
using Mesh.Governance.Http.Machines;
using Mesh.Ledger.Checkpoints;

namespace Governance.Workflows.Witnessing;

/// <summary>Gives a router or a worker the committed entries that it lacks. From them it learns who joined and who was revoked.</summary>
internal static class EntryDelivery
{
    /// <param name="read">The entries that the node has.</param>
    /// <param name="send">Returns how many it has then; null: it did not take the page.</param>
    /// <param name="hasNews">Asked after each page; true ends the delivery early, because heads and halts must not wait for a long ledger.</param>
    /// <returns>Whether it took all that was sent.</returns>
    public static async Task<bool> SendAsync(
        GovernanceLedger ledger, long read, SignedCheckpoint head, Func<LedgerPage, Task<long?>> send, Func<bool> hasNews, CancellationToken cancellationToken)
    {
        var size = head.Checkpoint.Size;
        IReadOnlyList<byte[]> waiting = [];
        while (read >= 0 && read < size)
        {
            if (waiting.Count == 0)
                waiting = await ReadAsync(ledger, read, size, cancellationToken);
            var page = await PageOfAsync(ledger, read, waiting, head, cancellationToken);
            if (await send(page) is not { } now || now <= read)
                return false;
            if (hasNews())
                return true;
            // Another governance process may have been first.
            (waiting, read) = (now == read + page.Entries.Count ? [.. waiting.Skip(page.Entries.Count)] : [], now);
        }
        return read >= size;
    }

    /// <summary>One page, for a replica that asks for it.</summary>
    public static async Task<LedgerPage> PageAsync(GovernanceLedger ledger, long read, SignedCheckpoint head, CancellationToken cancellationToken) =>
        await PageOfAsync(ledger, read, await ReadAsync(ledger, read, head.Checkpoint.Size, cancellationToken), head, cancellationToken);

    private static async Task<IReadOnlyList<byte[]>> ReadAsync(GovernanceLedger ledger, long read, long size, CancellationToken cancellationToken) =>
        await ledger.Log.ReadEntriesAsync(read, (int)Math.Min(LedgerPage.MostEntries, size - read), cancellationToken);

    private static async Task<LedgerPage> PageOfAsync(
        GovernanceLedger ledger, long read, IReadOnlyList<byte[]> waiting, SignedCheckpoint head, CancellationToken cancellationToken)
    {
        var bytes = 0;
        byte[][] entries = [.. waiting.TakeWhile(entry => (bytes += entry.Length) <= LedgerPage.MostEntryBytes)];
        var (end, size) = (read + entries.Length, head.Checkpoint.Size);
        var proof = end == size ? [] : await ledger.Log.ProveConsistencyAsync(end, size, cancellationToken);
        return new(read, entries, [.. proof.Select(hash => hash.Base64)], head.ToString());
    }
}
