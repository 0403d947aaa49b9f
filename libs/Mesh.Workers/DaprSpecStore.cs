using Dapr.Client;
using Mesh.Pools.Experts;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>In the Dapr state store, under one key with its ETag.</summary>
public sealed class DaprSpecStore(DaprClient dapr, IOptions<RegistryOptions> options, TimeProvider time) : ISpecStore
{
    private const string Key = "experts";

    private readonly DaprState _state = new(dapr, options.Value.StateStore, options.Value.CallTimeout, time);

    public async Task<StoredExperts> LoadAsync(CancellationToken cancellationToken)
    {
        var read = _state.ReadAsync<StoredExperts>(Key, cancellationToken);
        await TranslateAsync(read);
        return (await read).Value ?? new();
    }

    public Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken) =>
        TranslateAsync(_state.UpdateAsync<StoredExperts>(Key, stored => change(stored ?? new()), time, cancellationToken));

    private static async Task TranslateAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (StateStoreException fault)
        {
            throw new SpecStoreException(fault.Message, fault);
        }
    }
}
