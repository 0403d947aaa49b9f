using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Accounts.Keys;

/// <summary>What the owner has changed about the keys of several routers.</summary>
/// <param name="Lines">The keys that were made there, as a file would have them.</param>
/// <param name="Revoked">The hashes of keys of the routers' file that open nothing.</param>
public sealed record StoredKeys(string[] Lines, string[] Revoked)
{
    public IEnumerable<ApiKey> ApplyTo(IEnumerable<ApiKey> inFile) =>
        inFile.ExceptBy(Revoked, key => key.Hash).Concat(Lines.Select(Read).OfType<ApiKey>());

    /// <summary>A line that this release cannot read opens nothing.</summary>
    public static ApiKey? Read(string line)
    {
        try
        {
            return ApiKey.Parse(line);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}

/// <summary>Follows the <see cref="StoredKeys"/> in the database. While that is down, a router keeps what it has read.</summary>
public sealed class SharedKeys(IStateStore store, TimeProvider time, ILogger<SharedKeys> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log)
{
    private const string Key = "api-keys";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);
    private static readonly StoredKeys Empty = new([], []);

    private readonly TimeProvider _time = time;
    private volatile Known? _known;

    public bool IsRead => _known is not null;

    /// <summary>As last read. It is the same object until they change.</summary>
    public StoredKeys? Stored => _known?.Stored;

    /// <param name="inFile">The key of that hash in the router's file.</param>
    public ApiKey? Find(string hash, ApiKey? inFile) =>
        _known is not { } known ? inFile : known.Revoked.Contains(hash) ? null : inFile ?? known.Keys.GetValueOrDefault(hash);

    /// <summary>A new router cannot tell a revoked key from a valid one before its first read.</summary>
    /// <exception cref="StateStoreException">The store is down.</exception>
    public async Task WaitForFirstReadAsync(CancellationToken cancellationToken)
    {
        if (!IsRead && (IsFailing || !await RunRoundAsync(MaxWait, cancellationToken)) && !IsRead)
            throw new StateStoreException("This router has not yet read the API keys in the database.");
    }

    public async Task<StoredKeys> ReadAsync(CancellationToken cancellationToken) =>
        (await store.ReadAsync<StoredKeys>(Key, cancellationToken)).Value ?? Empty;

    /// <summary>Returns when this router obeys the change.</summary>
    /// <param name="change">See <see cref="StateUpdates.UpdateAsync"/>.</param>
    public async Task ChangeAsync(Func<StoredKeys, StoredKeys?> change, CancellationToken cancellationToken)
    {
        await store.UpdateAsync<StoredKeys>(Key, stored => change(stored ?? Empty), _time, cancellationToken);
        await RunRoundAsync(MaxWait, cancellationToken);
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        var stored = await ReadAsync(cancellationToken);
        if (_known is { Stored: var old } && old.Lines.SequenceEqual(stored.Lines) && old.Revoked.SequenceEqual(stored.Revoked))
            return;
        var keys = stored.Lines.Select(StoredKeys.Read).OfType<ApiKey>().DistinctBy(key => key.Hash).ToDictionary(key => key.Hash);
        _known = new(stored, keys, [.. stored.Revoked]);
    }

    private sealed record Known(StoredKeys Stored, Dictionary<string, ApiKey> Keys, HashSet<string> Revoked);
}
