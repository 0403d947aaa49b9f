using System.ComponentModel;
using System.Diagnostics;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Starting;

/// <summary>
/// Router and workers start first. The other services take seconds of processor time, so they start once the models are loaded and the first
/// requests are answered. They also start when that takes too long: people need them most when something is wrong.
/// </summary>
public static class LateStart
{
    /// <summary>Router and workers are quiet when together they use less than this share of one core.</summary>
    private const double QuietShare = 0.2;

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Sample = TimeSpan.FromMilliseconds(500);

    /// <summary>Where a lost lease halts the mesh, nothing is answered before governance runs.</summary>
    public static bool NeedsGovernanceFirst(IConfiguration configuration) =>
        string.Equals(configuration["Mesh:Governance:OnLeaseLost"], "halt", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns when the first services are up and quiet. It waits at most <see cref="Limit"/> for each of the two.</summary>
    /// <param name="first">Waits until they are up, and returns the ids of their processes.</param>
    /// <exception cref="OperationCanceledException">The mesh stops.</exception>
    public static async Task WaitAsync(Func<CancellationToken, Task<int[]>> first, TimeProvider time, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            var processes = await first(either.Token);
            // After a slow start, the old limit would fall into the first answer.
            limit.CancelAfter(Limit);
            for (var (before, used) = (TimeSpan.Zero, UsedBy(processes)); used - before > Sample * QuietShare; (before, used) = (used, UsedBy(processes)))
                await Task.Delay(Sample, time, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // It takes too long.
        }
    }

    private static TimeSpan UsedBy(int[] processes) => TimeSpan.FromTicks(processes.Sum(id => UsedBy(id).Ticks));

    private static TimeSpan UsedBy(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            return process.TotalProcessorTime;
        }
        catch (Exception fault) when (fault is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return TimeSpan.Zero;
        }
    }
}
