using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;

namespace Mesh.Diagnosis.Replaying;

/// <summary>A recorded request, and how much work it was. Times are seconds since the first request.</summary>
internal sealed class Job(RequestRecord record, double arrival)
{
    public RequestRecord Record => record;

    public double Arrival => arrival;

    public double Start => arrival + record.LoadSeconds + record.QueueSeconds;

    public double End => Start + BusySeconds;

    public double BusySeconds => record.ReadSeconds + record.WriteSeconds;

    public double ReadShare => BusySeconds > 0 ? record.ReadSeconds / BusySeconds : 0;

    public int Tokens => record.PromptTokens + record.CompletionTokens;

    /// <summary>See <see cref="Computation.Work"/>.</summary>
    public double Work { get; private set; }

    /// <summary>The part of <see cref="BusySeconds"/> that other requests caused.</summary>
    public double CrowdedSeconds { get; private set; }

    /// <summary>Spent on tokens that were read before, if the cache missed for this reason.</summary>
    public double RereadSeconds(MissReason reason) => record.CacheMiss is { } miss && miss.Reason == reason
        ? record.ReadSeconds * Math.Min(1, (double)miss.RereadTokens / Math.Max(1, record.PromptTokens - record.CachedTokens))
        : 0;

    public static double GpuShareOf(ReplicaWork work) => work.Gpu is { Layers: > 0 } gpu ? Math.Clamp((double)gpu.GpuLayers / gpu.Layers, 0, 1) : 0;

    public static ReplicaLoad LoadOf(ReplicaWork work, MeshLayout layout) =>
        ReplicaLoad.Of(layout, work.Expert, work.Machine, GpuShareOf(work), work.Gpu is { CacheInRam: true });

    /// <returns>In the order of arrival.</returns>
    public static List<Job> Of(IEnumerable<RequestRecord> records, MeshLayout layout, CancellationToken cancellationToken)
    {
        var sorted = records.OrderBy(record => record.At).ToList();
        var jobs = sorted.ConvertAll(record => new Job(record, (record.At - sorted[0].At).TotalSeconds));
        var (processors, running) = (new Processors(), new PriorityQueue<(Job, Computation), double>());
        foreach (var job in jobs.Where(job => job.Record.Replicas.Count > 0 && job.BusySeconds > 0).OrderBy(job => job.Start))
        {
            cancellationToken.ThrowIfCancellationRequested();
            EndUntil(job.Start);
            var loads = job.Record.Replicas.DistinctBy(work => work.Expert).Select(work => LoadOf(work, layout));
            var computation = new Computation([.. loads], job.ReadShare);
            processors.Begin(computation, job.Start);
            running.Enqueue((job, computation), job.End);
        }
        EndUntil(double.PositiveInfinity);
        return jobs;

        void EndUntil(double now)
        {
            while (running.TryPeek(out _, out var end) && end <= now)
            {
                var (job, computation) = running.Dequeue();
                processors.End(computation, end);
                (job.Work, job.CrowdedSeconds) = (computation.Work, Math.Max(0, job.BusySeconds - computation.Work * computation.PaceAlone));
            }
        }
    }
}
