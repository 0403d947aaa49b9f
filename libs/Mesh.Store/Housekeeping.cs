using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Mesh.Store;

/// <summary>Opens the database, deletes what has expired, and finds out when a fault has passed.</summary>
public sealed class Housekeeping(Database database, IDatabaseImport import, TimeProvider time, ILogger<Housekeeping> log)
    : SharedLoop(TimeSpan.FromSeconds(2), time, log), IHealthCheck
{
    /// <summary>The first sweep leaves the processor to the start.</summary>
    private static readonly TimeSpan FirstSweep = TimeSpan.FromSeconds(30), SweepInterval = TimeSpan.FromMinutes(10);

    private readonly TimeProvider _time = time;
    private ITimer? _timer;
    private bool _isSweepDue;

    protected override bool MayRest => !database.IsInNeedOfCare;

    /// <summary>A router that answered during an import would not know its budgets, joined users and blocked texts.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        database.NeedsCare += () => Wake();
        if (import.IsDue)
            await database.OpenAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _timer = _time.CreateTimer(_ =>
        {
            Volatile.Write(ref _isSweepDue, true);
            _ = Wake();
        }, null, FirstSweep, SweepInterval);
        await base.StartAsync(cancellationToken);
    }

    /// <summary>The router still answers, so <c>/health</c> stays 200.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(database.Fault is { } fault ? HealthCheckResult.Degraded(fault) : HealthCheckResult.Healthy());

    public override void Dispose()
    {
        _timer?.Dispose();
        base.Dispose();
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        await database.MaintainAsync(isThorough: false, cancellationToken);
        if (!Interlocked.Exchange(ref _isSweepDue, false))
            return;
        foreach (var table in Tables.All)
            if (table.ExpiredAt(_time.GetUtcNow()) is { } expired)
                await table.DeleteAsync(database, expired, cancellationToken);
        await database.MaintainAsync(isThorough: true, cancellationToken);
    }
}
