using Mesh.Store;

namespace Mesh.Features.Memory.Storage;

/// <summary>
/// Keeps the memories in pages of the state store, and the table equal to them. Not every store can undo a failed transaction. So one conditional write of the head
/// commits a change, and any router that reads it there copies it to its pages. Safe for concurrent use.
/// </summary>
public sealed class MemoryPages([FromKeyedServices(IStateStore.Memories)] IStateStore store, MemoryTable table, TimeProvider time) : IDisposable
{
    /// <summary>JSON's escapes can make a value six times as large, and a sidecar takes 4 MiB.</summary>
    public const int MaxChangeBytes = 512 << 10;

    private const int MaxPageBytes = 256 << 10, MaxAttempts = 200;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<MemoryPage> _pages = [];
    private long _version = -1;

    public bool IsLoaded => Volatile.Read(ref _version) >= 0;

    /// <summary>Afterwards the table has every change that was acknowledged before the call. That takes one small read if nothing has changed.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        var (head, _) = await ReadHeadAsync(cancellationToken);
        if (head.Version == Volatile.Read(ref _version))
            return;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await LoadAsync(cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <param name="plan">Gets the new version, and makes the change from the current table; null changes nothing. It is called again if another router was faster.</param>
    public async Task ChangeAsync(Func<long, MemoryChange?> plan, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                var (head, tag) = await LoadAsync(cancellationToken);
                if (head.Pending is not null)
                    continue;   // finishing it has changed the tag
                // With the time in it, a store that was restored from a backup repeats no version.
                var version = Math.Max(head.Version + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
                if (plan(version) is not { } change)
                    return;
                if (!await store.TryWriteAsync(MemoryHead.Key, Place(change, head, version), tag, cancellationToken))
                    continue;
                await LoadAsync(CancellationToken.None);
                return;
            }
            throw new StateStoreException("Other routers keep changing the memories.");
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>The next head. Each new memory goes to the first page that has room.</summary>
    private MemoryHead Place(MemoryChange change, MemoryHead head, long version)
    {
        var sizes = _pages.ConvertAll(page => page.StoredBytes);
        StoredMemory[] added = [.. change.Added.Select(memory => change.Removed.Contains(memory.Id) ? memory : memory with { Page = Reserve(memory.StoredBytes) })];
        var cleared = change.Cleared.Count == 0 ? [] : _pages.SelectMany(page => page.Memories).Where(memory => change.Cleared.Contains(memory.Owner));
        long[] versions = [.. head.Pages, .. new long[sizes.Count - head.Pages.Length]];
        foreach (var memory in added.Concat(cleared).Concat(change.Removed.Select(id => table.Find(id)!)))
            versions[memory.Page] = version;
        return new(version, versions, change with { Added = added });

        int Reserve(int bytes)
        {
            if (sizes.FindIndex(size => size + bytes <= MaxPageBytes) is >= 0 and var page)
            {
                sizes[page] += bytes;
                return page;
            }
            sizes.Add(bytes);
            return sizes.Count - 1;
        }
    }

    /// <summary>Reads the pages that have changed, and finishes the pending change.</summary>
    private async Task<(MemoryHead Head, string Tag)> LoadAsync(CancellationToken cancellationToken)
    {
        var (head, tag) = await ReadHeadAsync(cancellationToken);
        for (; _pages.Count > head.Pages.Length; _pages.RemoveAt(_pages.Count - 1))
            table.Replace(_pages[^1].Memories, []);
        foreach (var (number, version) in head.Pages.Index())
        {
            if (number == _pages.Count)
                _pages.Add(MemoryPage.Empty);
            if (_pages[number].Version == version)
                continue;
            var page = await LoadPageAsync(number, head, cancellationToken);
            table.Replace(_pages[number].Memories, page.Memories);
            _pages[number] = page;
        }
        if (head.Pending is not null)
            await store.TryWriteAsync(MemoryHead.Key, head with { Pending = null }, tag, cancellationToken);
        Volatile.Write(ref _version, head.Version);
        return (head, tag);
    }

    private async Task<MemoryPage> LoadPageAsync(int number, MemoryHead head, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (page, tag) = await store.ReadAsync<MemoryPage>(MemoryPage.KeyOf(number), cancellationToken);
            if (page?.Version >= head.Pages[number])
                return page;
            if (head.Pending is null || head.Pages[number] != head.Version)
                break;
            page = new(head.Version, head.Pending.ApplyTo(page?.Memories ?? [], number));
            if (await store.TryWriteAsync(MemoryPage.KeyOf(number), page, tag, cancellationToken))
                return page;
        }
        throw new StateStoreException($"The key '{MemoryPage.KeyOf(number)}' of the state store is missing or out of date.");
    }

    private async Task<(MemoryHead Head, string Tag)> ReadHeadAsync(CancellationToken cancellationToken)
    {
        var (head, tag) = await store.ReadAsync<MemoryHead>(MemoryHead.Key, cancellationToken);
        return head is { Format: not MemoryHead.KnownFormat }
            ? throw new StateStoreException("A newer release has stored the memories. Upgrade this router.")
            : (head ?? new(0, []), tag);
    }
}
