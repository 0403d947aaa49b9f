using Dapr.Client;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Workers;

/// <summary>In the Dapr state store, under one key with its ETag.</summary>
internal sealed class DaprSpecStore(DaprClient dapr, IOptions<RegistryOptions> options, TimeProvider time) : ISpecStore
{
    private const string Key = "experts";
    private const int Attempts = 10;
    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    public async Task<StoredExperts> LoadAsync(CancellationToken cancellationToken) => (await ReadAsync(cancellationToken)).Stored;

    public async Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var (stored, etag) = await ReadAsync(cancellationToken);
            if (await Deadline.RunAsync(token => dapr.TrySaveStateAsync(options.Value.StateStore, Key, change(stored), etag, FirstWrite, null, token), cancellationToken))
                return;
        }
        throw new SpecStoreException($"The list of experts was changed concurrently during each of {Attempts} attempts. Try again.");
    }

    private async Task<(StoredExperts Stored, string ETag)> ReadAsync(CancellationToken cancellationToken)
    {
        var (stored, etag) = await Deadline.RunAsync(
            token => dapr.GetStateAndETagAsync<StoredExperts?>(options.Value.StateStore, Key, ConsistencyMode.Strong, null, token), cancellationToken);
        return (stored ?? new(), etag);
    }

    private SidecarDeadline Deadline =>
        new(options.Value.CallTimeout, time, fault => new SpecStoreException($"The state store '{options.Value.StateStore}' is unavailable: {fault.Message}", fault));
}
