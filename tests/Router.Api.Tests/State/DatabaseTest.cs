using Mesh.Features.Imports;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.State;

/// <summary>The base of what must hold on SQLite and on PostgreSQL.</summary>
/// <param name="server">Null: SQLite.</param>
public abstract class DatabaseTest(PostgresServer? server) : IDisposable
{
    private readonly List<Database> _opened = [];

    /// <summary>The data folder.</summary>
    private protected TemporaryFolder Data { get; } = new();

    /// <summary>Null on SQLite, and before the first use.</summary>
    private protected TestDatabase? Postgres { get; private set; }

    public virtual void Dispose()
    {
        _opened.ForEach(database => database.Dispose());
        Data.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Each call is another router's way to the same tables. It imports what the data folder holds.</summary>
    private protected async Task<Database> OpenAsync()
    {
        _opened.Add(server is null ? new TestStore(Data.Path) : new SharedDatabase(
            (Postgres ??= await server.CreateAsync()).ConnectionString, TimeProvider.System, NullLogger<SharedDatabase>.Instance,
            new FolderImport(Data.Path, isShared: true, TimeProvider.System, NullLogger<FolderImport>.Instance)));
        await _opened[^1].OpenAsync();
        return _opened[^1];
    }

    /// <summary>A router of the data folder.</summary>
    private protected async Task<RouterHost> StartRouterAsync(params string[] settings) => await RouterHost.StartAsync(settings:
    [
        $"--Mesh:Data={Data.Path}", $"--Mesh:Database={(server is null ? null : Postgres ??= await server.CreateAsync())?.ConnectionString}", .. settings,
    ]);
}
