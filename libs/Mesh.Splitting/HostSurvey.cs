using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

/// <summary>Asks the hosts what room they have, and leaves out those that have just failed. Safe for concurrent use.</summary>
internal sealed class HostSurvey(IStageHosts hosts, TimeProvider time)
{
    private const int MaxParallel = 32, MaxFaultsTold = 3;

    /// <summary>A host that has failed gets no stage of that expert for so long, unless it connects anew.</summary>
    private static readonly TimeSpan Exclusion = TimeSpan.FromMinutes(1);

    /// <summary>Every change has all hosts asked again, so in a large mesh several changes are taken together.</summary>
    private static readonly TimeSpan PausePerHost = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<(ExpertId Expert, string Host), Fault> _faults = [];

    /// <summary>Completes when a host has changed since this call, or an exclusion may have ended.</summary>
    public async Task WaitForChangeAsync(CancellationToken cancellationToken)
    {
        var changed = hosts.Changed;
        do
            await changed.WaitAsync(Exclusion, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!changed.IsCompleted && _faults.IsEmpty && !cancellationToken.IsCancellationRequested);
        await Task.Delay(PausePerHost * hosts.All.Count, time, cancellationToken);
    }

    /// <param name="reason">Sentences that name the host.</param>
    /// <param name="excludes">False: the host is asked again, and the fault is forgotten if it answers.</param>
    public void Note(ExpertId expert, IStageHost host, string reason, bool excludes = true) =>
        _faults[(expert, host.Name)] = new(host, reason, time.GetTimestamp(), excludes);

    /// <summary>Why hosts are left out, each followed by a space.</summary>
    public string FaultsOf(ExpertId expert) => string.Concat(_faults.Where(fault => fault.Key.Expert == expert).Take(MaxFaultsTold).Select(fault => fault.Value.Reason + " "));

    /// <returns>In the order of their names.</returns>
    public async Task<IReadOnlyList<(IStageHost Host, HostRoom Room)>> AskAsync(ExpertId expert, CancellationToken cancellationToken)
    {
        var (all, rooms) = (hosts.All, new ConcurrentBag<(IStageHost Host, HostRoom Room)>());
        foreach (var fault in _faults)
            if (time.GetElapsedTime(fault.Value.Since) >= Exclusion || (!all.Contains(fault.Value.Host) && all.Any(host => host.Name == fault.Key.Host)))
                _faults.TryRemove(fault);
        var limits = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(all.Where(host => _faults.GetValueOrDefault((expert, host.Name)) is not { Excludes: true }), limits, async (host, token) =>
        {
            try
            {
                rooms.Add((host, await host.RoomAsync(expert, token)));
                _faults.TryRemove((expert, host.Name), out _);
            }
            catch (StageException fault)
            {
                Note(expert, host, fault.Message, excludes: false);
            }
        });
        return [.. rooms.OrderBy(found => found.Host.Name, StringComparer.Ordinal)];
    }

    private sealed record Fault(IStageHost Host, string Reason, long Since, bool Excludes);
}
