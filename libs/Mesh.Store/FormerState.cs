namespace Mesh.Store;

/// <summary>Dapr's state, as far as the router's earlier data needs it. Calls throw <see cref="StateStoreException"/>.</summary>
public interface IFormerStore
{
    Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class;

    Task DeleteAsync(string key, CancellationToken cancellationToken);
}

/// <summary>
/// What the router kept in Dapr's state before format 48. What has known keys is moved to the database. Dapr cannot list the responses,
/// decisions and sessions, so those are read there until they have expired. Safe for concurrent use.
/// </summary>
/// <param name="member">Of <c>Mesh:Learning</c>.</param>
/// <param name="responseTtl">Of <c>Mesh:Router</c>.</param>
/// <param name="dapr">Null: this router has never had a sidecar.</param>
public sealed class FormerState(Database database, string member, TimeSpan responseTtl, TimeProvider time, IFormerStore? dapr = null) : BackgroundService
{
    /// <summary>No decision and no session lives longer.</summary>
    private static readonly TimeSpan MinWindow = TimeSpan.FromDays(90), Pause = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private Task? _moving;
    private long _movedAt;

    private string Mark => $"dapr {member}";

    /// <summary>Only until the first move has ended does this need the sidecar.</summary>
    public async ValueTask WaitForMoveAsync(CancellationToken cancellationToken)
    {
        if (dapr is not null && await ReadMovedAtAsync(cancellationToken) == 0)
            await MoveAsync(dapr).WaitAsync(cancellationToken);
    }

    /// <summary>False: all that Dapr had has expired.</summary>
    public async ValueTask<bool> MayHaveAnyAsync(CancellationToken cancellationToken) => dapr is not null
        && await ReadMovedAtAsync(cancellationToken) is var at
        && (at == 0 || time.GetUtcNow().UtcTicks - at < Math.Max(MinWindow.Ticks, responseTtl.Ticks));

    public async Task<T?> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class =>
        await MayHaveAnyAsync(cancellationToken) ? (await dapr!.ReadAsync<T>(key, cancellationToken)).Value : null;

    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        if (await MayHaveAnyAsync(cancellationToken))
            await dapr!.DeleteAsync(key, cancellationToken);
    }

    /// <summary>Every start looks, because this database may be given another mesh's old state store.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (dapr is not null)
            try
            {
                // Whoever needs the data does not wait for this, so it leaves the processor to the start.
                await Task.Delay(Pause, time, stoppingToken);
                await MoveAsync(dapr).WaitAsync(stoppingToken);
                return;
            }
            catch (StateStoreException)
            {
                // The sidecar or the database is not up yet.
            }
    }

    private async ValueTask<long> ReadMovedAtAsync(CancellationToken cancellationToken) => _movedAt > 0 ? _movedAt
        : _movedAt = await database.ReadAsync(sql => sql.Number($"SELECT MAX(at) FROM imports WHERE name = {Mark}"), cancellationToken);

    /// <summary>Callers share one attempt, and none of them can cancel it.</summary>
    private Task MoveAsync(IFormerStore from)
    {
        lock (_gate)
            return _moving is { IsFaulted: false, IsCanceled: false } known ? known : _moving = Task.Run(async () =>
            {
                await new DaprImport(from, database, time).RunAsync(member);
                await database.WriteAsync(sql => ImportMarks.TryAdd(sql, Mark, time), CancellationToken.None);
            });
    }
}
