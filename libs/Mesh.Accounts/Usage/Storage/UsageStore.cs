using Mesh.Store;

namespace Mesh.Accounts.Usage.Storage;

/// <summary>Where the <see cref="UsageTable"/> is. Safe for concurrent use. Calls throw <see cref="StateStoreException"/> if it fails.</summary>
public sealed class UsageStore(ISqlStore store)
{
    public static readonly SqlTables Tables = new(RouterFiles.Usage, "usage", SharedSchema.Usage);

    /// <summary>Other routers spend the same budgets.</summary>
    public bool IsShared => store.IsShared;

    public Task<T> UseAsync<T>(Func<UsageTable, T> use, CancellationToken cancellationToken) => store.RunAsync(sql => use(new(sql)), cancellationToken);

    /// <summary>For a user's report, which must not hold up the counting.</summary>
    public Task<T> SearchAsync<T>(Func<UsageTable, T> search, CancellationToken cancellationToken) =>
        store.SearchAsync(sql => search(new(sql)), cancellationToken);
}
