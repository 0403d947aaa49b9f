using Mesh.Governance.Http;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>The store of <c>mesh serve</c>. It keeps a copy for <c>mesh join</c>, and takes back what <c>mesh leave</c> returns.</summary>
public sealed class OwnModelsNote(DaprSpecStore store, IMeshNode node, IConfiguration configuration) : ISpecStore
{
    private readonly string _data = configuration[PathSettings.Data]!;
    private readonly Lock _gate = new();
    private (StoredExperts Stored, string? Apart)? _noted;
    private int _changes;

    /// <summary>A machine could not go on serving these.</summary>
    private string? WhyApart => node.Genesis is { IsDevelopment: false } ? "it has its own members"
        : node.Configuration?.Machines is { Count: > 0 } ? "it has machines of its own"
        : configuration["Mesh:ApiKeysFile"] is { Length: > 0 } ? "it has API keys"
        : configuration["Mesh:Host"] is { Length: > 0 } ? "it serves the network" : null;

    public async Task<StoredExperts> LoadAsync(CancellationToken cancellationToken)
    {
        if (_noted is null && OwnModels.Read(OwnModels.ReturnedIn(_data)) is { } returned)
        {
            foreach (var spec in returned.Pulled)
                new AllowedFiles(_data).Allow(spec);
            await store.ChangeAsync(old => returned.Pulled.Aggregate(
                returned.Removed.Aggregate(old, (all, id) => all.Without(id)), (all, spec) => all.With(spec)), cancellationToken);
            File.Delete(OwnModels.ReturnedIn(_data));
        }
        var changes = Volatile.Read(ref _changes);
        var stored = await store.LoadAsync(cancellationToken);
        // The first answer waits for this call, and should not wait for a disk.
        _ = Task.Run(() => Note(stored, changes), CancellationToken.None);
        return stored;
    }

    public async Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
    {
        StoredExperts? stored = null;
        await store.ChangeAsync(old => stored = change(old), cancellationToken);
        Note(stored!, Interlocked.Increment(ref _changes));
    }

    private void Note(StoredExperts stored, int changes) => BestEffort.Try(() =>
    {
        lock (_gate)
        {
            var (models, apart) = (configuration["Mesh:Models"], WhyApart);
            if (changes != _changes || (_noted is { } noted && noted.Apart == apart && noted.Stored.IsSame(stored)))
                return null;
            new OwnModels { Named = models == Installation.Models ? null : models, Pulled = stored.Specs, Removed = stored.Removed, StaysApart = apart }
                .Write(OwnModels.FileIn(_data));
            _noted = (stored, apart);
            return stored;
        }
    });
}
