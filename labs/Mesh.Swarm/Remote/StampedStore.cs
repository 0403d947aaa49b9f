using Mesh.Swarm.Units;

namespace Mesh.Swarm.Remote;

/// <summary>
/// Writes a new stamp with every save, so that a host can tell whether somebody else has saved since. Dapr's actor state has no conditional write, so a save that
/// stalls in the store until another host has taken over and saved still overwrites that save.
/// </summary>
internal sealed class StampedStore(IUnitStore store, string stamp) : IUnitStore
{
    private const string Key = "stamp";

    /// <summary>Of the state that was read or saved through this store. Null after a save that failed.</summary>
    public string? Stamp { get; private set; } = stamp;

    /// <returns>Empty before the first save.</returns>
    public static async Task<string> ReadStampAsync(IUnitStore store, CancellationToken cancellationToken) => await store.ReadAsync<string>(Key, cancellationToken) ?? "";

    public Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => store.GetAsync(key, cancellationToken);

    /// <exception cref="IOException">Somebody else has saved meanwhile; nothing is written.</exception>
    public async Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken)
    {
        var (known, next) = (Stamp, Guid.NewGuid().ToString("N"));
        Stamp = null;
        if (await ReadStampAsync(store, cancellationToken) != known)
            throw new IOException("Another host has changed this unit of the swarm during the call.");
        await store.SaveAsync([.. changes, new(Key, next)], cancellationToken);
        Stamp = next;
    }
}
