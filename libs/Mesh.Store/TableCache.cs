using System.Text.Json;

namespace Mesh.Store;

/// <param name="Removed">Ids. They are removed first, so a row that is also added is changed.</param>
public sealed record RowChange<T>(IReadOnlyList<T> Added, IReadOnlyCollection<string> Removed);

/// <summary>
/// This router's copy in RAM of a table with the columns <c>id</c>, <c>owner</c> and <c>body</c>. Safe for concurrent use.
/// Calls throw <see cref="StateStoreException"/>.
/// </summary>
/// <param name="prefix">Only rows whose ids begin with it are copied.</param>
public abstract class TableCache<T>(Database database, FormerState former, Table table, TimeProvider time, string prefix = "") : IDisposable
{
    private const int IdsAtOnce = 200;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Work on PostgreSQL can outlive its caller's turn.</summary>
    private readonly Lock _gate = new();

    private readonly Dictionary<string, T> _rows = [];
    private long _version = -1;

    /// <summary>The table has been read since the router began.</summary>
    public bool IsLoaded => Volatile.Read(ref _version) >= 0;

    /// <summary>Only within a plan and <see cref="OnChanged"/>.</summary>
    protected IEnumerable<T> Rows => _rows.Values;

    /// <summary>Afterwards the copy has every change that was acknowledged before the call. That takes one small read if there is none.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        await former.WaitForMoveAsync(cancellationToken);
        if (await database.ReadAsync(sql => Changes.ReadVersion(sql, table), cancellationToken) == Volatile.Read(ref _version))
            return;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (!await database.ReadAsync(TryFollow, cancellationToken))
                await database.SearchAsync(Load, cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <param name="plan">Gets the new version, and makes the change from the current copy. Null changes nothing.</param>
    public async Task ChangeAsync(Func<long, RowChange<T>?> plan, CancellationToken cancellationToken)
    {
        // Reading all rows would hold up every other write.
        await RefreshAsync(cancellationToken);
        await database.WriteAsync(sql =>
        {
            sql.Lock(table.Name);
            lock (_gate)
            {
                _ = TryFollow(sql) || Load(sql);
                // With the time in it, a database that was restored from a backup repeats no version.
                var version = Math.Max(_version + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
                if (plan(version) is { } change)
                    Write(sql, version, change);
            }
        }, cancellationToken);
        await RefreshAsync(CancellationToken.None);
    }

    public void Dispose()
    {
        _turn.Dispose();
        GC.SuppressFinalize(this);
    }

    protected abstract (string Id, string Owner) KeyOf(T row);

    /// <summary>Some rows were <paramref name="before"/>, and are now <paramref name="after"/>. Calls come one at a time.</summary>
    protected abstract void OnChanged(T[] before, T[] after);

    private void Write(Sql sql, long version, RowChange<T> change)
    {
        foreach (var ids in change.Removed.Chunk(IdsAtOnce))
            sql.Run($"DELETE FROM {table.SqlName} WHERE id IN ({ids})");
        (table with { IsCached = false }).Insert(sql, change.Added.Select(row =>
            new Row { ["id"] = KeyOf(row).Id, ["owner"] = KeyOf(row).Owner, ["body"] = JsonSerializer.Serialize(row, Database.Json) }));
        Changes.Add(sql, table, version, change.Removed.Union(change.Added.Select(row => KeyOf(row).Id)));
    }

    /// <summary>The rows may be newer than the version. Reading them again does no harm.</summary>
    private bool TryFollow(Sql sql)
    {
        lock (_gate)
        {
            if (Changes.ReadAfter(sql, table, _version) is not var (version, ids))
                return Changes.ReadVersion(sql, table) == _version;
            Apply(ids, [.. ids.Chunk(IdsAtOnce).SelectMany(some => Read(sql, $"id IN ({some})"))], version);
            return true;
        }
    }

    private bool Load(Sql sql)
    {
        lock (_gate)
        {
            var version = Changes.ReadVersion(sql, table);
            Apply([.. _rows.Keys], [.. Read(sql, $"TRUE")], version);
            return true;
        }
    }

    private void Apply(string[] ids, T[] after, long version)
    {
        T[] before = [.. ids.Where(_rows.ContainsKey).Select(id => _rows[id])];
        Array.ForEach(ids, id => _rows.Remove(id));
        Array.ForEach(after, row => _rows[KeyOf(row).Id] = row);
        if (before.Length + after.Length > 0)
            OnChanged(before, after);
        Volatile.Write(ref _version, version);
    }

    private IEnumerable<T> Read(Sql sql, FormattableString where) => sql.Stream(
        $"SELECT body FROM {table.SqlName} WHERE {where} AND substr(id, 1, {prefix.Length}) = {prefix} ORDER BY id",
        row => JsonSerializer.Deserialize<T>(row.GetString(0), Database.Json)!);
}
