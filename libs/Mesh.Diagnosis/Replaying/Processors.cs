using Mesh.Contracts.Experts;
using Mesh.Diagnosis.Layouts;

namespace Mesh.Diagnosis.Replaying;

/// <summary>What one replica asks of its computer for a request.</summary>
/// <param name="Share">Of the computer's cores, above 0 to 1.</param>
/// <param name="Cost">Of a token, relative to other replicas: its bytes, times <see cref="Slowness"/>.</param>
internal sealed record ReplicaLoad(string Computer, (string Expert, string Machine) Replica, double Share, double Cost, bool IsOnGpu)
{
    /// <summary>An assumption: main memory is about so many times slower than a GPU's.</summary>
    private const double CpuSlowness = 5;

    /// <summary>How much longer a token takes than wholly on a GPU. A cache in RAM counts as losing half of the layers.</summary>
    public static double Slowness(double gpuShare, bool cacheInRam) => CpuSlowness - (CpuSlowness - 1) * gpuShare * (cacheInRam ? 0.5 : 1);

    public static ReplicaLoad Of(MeshLayout layout, string expert, string machine, double gpuShare, bool cacheInRam)
    {
        var card = layout.Models.GetValueOrDefault(expert)?.Card;
        var share = gpuShare > 0 ? 1 : ShareOf(card, layout.Machines.GetValueOrDefault(machine));
        var bytes = Math.Max(1, card?.Weights?.Bytes ?? card?.Parameters ?? 0);
        return new(layout.ComputerOf(machine), (expert, machine), share, bytes * Slowness(gpuShare, cacheInRam), gpuShare >= 1);
    }

    /// <summary>Systems count two logical cores for a physical one, and llama.cpp takes only one of them.</summary>
    private static double ShareOf(ModelCard? card, LayoutMachine? machine) =>
        card is { Threads: > 0 } && machine?.Computer is { Cores: > 0 and var cores } ? Math.Min(1, 2.0 * card.Threads / cores) : 1;
}

/// <summary>A request while it reads and writes.</summary>
/// <param name="readShare">Of its time, 0 to 1.</param>
internal sealed class Computation(IReadOnlyList<ReplicaLoad> loads, double readShare)
{
    /// <summary>What each further session adds to a written token. The router starts from the same value for a CPU.</summary>
    private const double CpuSharing = 0.5, GpuSharing = 0.1;

    public ILookup<string, ReplicaLoad> Loads { get; } = loads.ToLookup(load => load.Computer);

    /// <summary>Done until <see cref="Since"/>.</summary>
    public double Work { get; private set; }

    public double Since { get; private set; }

    /// <summary>Seconds for a unit of work.</summary>
    public double Pace { get; private set; } = double.PositiveInfinity;

    /// <summary>Its pace with nobody else. A token waits for the slowest computer.</summary>
    public double PaceAlone => Loads.Max(CostOf);

    public static double CostOf(IEnumerable<ReplicaLoad> onOneComputer) =>
        Math.Max(onOneComputer.Max(load => load.Cost), onOneComputer.Sum(load => load.Cost * load.Share));

    /// <summary>Prompts gain nothing by sharing a batch.</summary>
    public double SharingAt(ReplicaLoad load) => readShare + (1 - readShare) * (load.IsOnGpu ? GpuSharing : CpuSharing);

    public void SetPace(double now, double pace) => (Work, Since, Pace) = (Work + (now - Since) / Pace, now, pace);
}

/// <summary>
/// How requests slow each other down: sessions share a replica's batches, and replicas share a computer's cores (processor sharing).
/// The same rule turns recorded times into work, and work into times again. So a replay without a change gives the recorded times.
/// </summary>
internal sealed class Processors
{
    private readonly Dictionary<string, Usage> _computers = [];
    private readonly Dictionary<(string, string), int> _sessions = [];

    public void Begin(Computation computation, double now) => Change(computation, now, 1);

    public void End(Computation computation, double now)
    {
        computation.SetPace(now, double.PositiveInfinity);
        Change(computation, now, -1);
    }

    private void Change(Computation computation, double now, int step)
    {
        foreach (var here in computation.Loads)
        {
            if (!_computers.TryGetValue(here.Key, out var usage))
                _computers[here.Key] = usage = new([], []);
            _ = step > 0 ? usage.Running.Add(computation) : usage.Running.Remove(computation);
            foreach (var load in here)
            {
                var sessions = _sessions[load.Replica] = _sessions.GetValueOrDefault(load.Replica) + step;
                usage.Shares[load.Replica] = sessions > 0 ? load.Share : 0;
            }
        }
        foreach (var other in computation.Loads.SelectMany(here => _computers[here.Key].Running).Distinct())
            other.SetPace(now, other.Loads.Max(here => PaceOf(other, here)));
    }

    private double PaceOf(Computation computation, IGrouping<string, ReplicaLoad> here)
    {
        var neighbours = Math.Max(1, _computers[here.Key].Shares.Values.Sum()) / Math.Max(1, here.Sum(load => load.Share));
        return Computation.CostOf(here) * neighbours * here.Max(load => 1 + computation.SharingAt(load) * (_sessions[load.Replica] - 1));
    }

    private sealed record Usage(HashSet<Computation> Running, Dictionary<(string, string), double> Shares);
}
