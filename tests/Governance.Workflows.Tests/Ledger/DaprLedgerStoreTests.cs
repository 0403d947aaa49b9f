using Mesh.Ledger.Log;
using Mesh.Testing.Ledger;
using Mesh.Testing.Sidecars;

namespace Governance.Workflows.Tests.Ledger;

/// <summary>The ledger's store over a real sidecar, on every store that the docs name.</summary>
public abstract class DaprLedgerStoreContract(string kind) : LedgerStoreContract, IAsyncLifetime
{
    private StoreSidecar? _sidecar;

    public async Task InitializeAsync()
    {
        if (StoreSidecar.MissingFor(kind) is null)
            _sidecar = await StoreSidecar.StartAsync(kind);
    }

    public async Task DisposeAsync()
    {
        if (_sidecar is not null)
            await _sidecar.DisposeAsync();
    }

    protected override Task<ILedgerStore> CreateAsync()
    {
        Skip.If(_sidecar is null, StoreSidecar.MissingFor(kind));
        return Task.FromResult(_sidecar.Store());
    }
}

public sealed class LedgerStoreOnTheEmbeddedSidecarTests() : DaprLedgerStoreContract(StoreSidecar.Embedded);

[Trait("Suite", "Full")]
public sealed class LedgerStoreOnSqliteTests() : DaprLedgerStoreContract(StoreSidecar.Sqlite);

[Trait("Suite", "Full")]
public sealed class LedgerStoreOnRedisTests() : DaprLedgerStoreContract(StoreServer.Redis);

[Trait("Suite", "Full")]
public sealed class LedgerStoreOnPostgresTests() : DaprLedgerStoreContract(StoreServer.Postgres);
