using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Pools.Retries;

namespace Mesh.Pools.Replicas;

/// <summary>What one replica has met on the workers so far. The choice of its worker depends on it. Immutable.</summary>
internal sealed record WorkerHistory
{
    /// <summary>A worker that is there counts as refusing after so many failures in a row, over at least <see cref="MinFailing"/>: one that starts has no lease yet.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan MinFailing = TimeSpan.FromSeconds(5), MaxMovePause = TimeSpan.FromMinutes(2);

    /// <summary>A worker is asked again after this time, or when it has restarted: a disk may have been away.</summary>
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromMinutes(5);

    /// <summary>Each worker plans a size of its own. This card has the largest, so a choice is not undone by the card of the worker that was chosen.</summary>
    public ModelCard? Card { get; private init; }

    /// <summary>The key of the last worker that had the model's file.</summary>
    public string? WorkerWithFile { get; private init; }

    /// <summary>Workers that had to download the model while another had it.</summary>
    public ImmutableHashSet<string> Downloading { get; private init; } = [];

    /// <summary>The last choice knew the model's size, and the workers have not changed since.</summary>
    public bool IsChoiceCurrent { get; init; }

    /// <summary>It has had other replicas beside it since it was loaded.</summary>
    public bool WasReplicated { get; init; }

    public SplitHistory Split { get; private init; } = new();

    private ImmutableList<Refusal> Refusals { get; init; } = [];

    private (int Count, long Since) Failures { get; init; }

    /// <summary>Moves that were given up in a row.</summary>
    private (int Count, long At, TimeSpan Pause) Setbacks { get; init; }

    /// <summary>The keys of the workers that would refuse the replica.</summary>
    public string[] RefusedBy(IReadOnlyList<WorkerProfile> workers, TimeProvider time)
    {
        var valid = Current(time).RemoveAll(r => workers.Any(now => now.Key == r.Worker.Key && now.Started != r.Worker.Started));
        return [.. workers.Where(worker => valid.Exists(r => r.Worker.Key == worker.Key || (r.IsOfTwins && AreTwins(r.Worker, worker)))).Select(worker => worker.Key)];
    }

    public bool IsFailing(TimeProvider time) => Failures.Count >= MaxFailures && time.GetElapsedTime(Failures.Since) >= MinFailing;

    public bool MayMove(TimeProvider time) => Setbacks.Count == 0 || time.GetElapsedTime(Setbacks.At) >= Setbacks.Pause;

    /// <param name="worker">The one that reports; null if it is not in the list.</param>
    public WorkerHistory AfterReport(ExpertStatus report, WorkerProfile? worker, bool isPinned)
    {
        var next = report.Model is not { } card ? this : this with
        {
            Card = card.Parameters != Card?.Parameters || card.IsSplit ? card
                : card with { MemoryBytes = Math.Max(card.MemoryBytes, Card.MemoryBytes), GpuBytes = Math.Max(card.GpuBytes, Card.GpuBytes) },
        };
        if (worker is null)
            return next;
        next = next with { Split = Split.AfterReport(report, worker, Card) };
        // A worker that would split it does not refuse, whatever its twin has said.
        if (report is { MissingBytes: > 0 } or { Model.IsSplit: true } && !Refusals.Exists(r => r.Worker.Key == worker.Key))
            next = next with { Refusals = Refusals.ConvertAll(r => AreTwins(r.Worker, worker) ? r with { IsOfTwins = false } : r) };
        if (report.Model is not null)
            next = next with { WorkerWithFile = worker.Key, Downloading = Downloading.Remove(worker.Key) };
        else if (isPinned && report.IsDownloading && WorkerWithFile != worker.Key)
            next = next with { Downloading = Downloading.Add(worker.Key) };
        // A replica that says it is ready has yet to be connected to.
        if (report.State != ExpertState.Ready)
            next = next.WithoutFailures();
        return report.Download is { Done: > 0, Failure: null } ? next.AfterSuccess(worker) : next;
    }

    /// <param name="isOfTwins">False: the fault lies in that process, so it says nothing of workers like it.</param>
    public WorkerHistory AfterRefusal(WorkerProfile worker, TimeProvider time, bool isOfTwins = true) =>
        this with { Refusals = [.. Current(time).Where(r => r.Worker.Key != worker.Key), new(worker, time.GetTimestamp(), isOfTwins && !Split.IsSearching)] };

    /// <inheritdoc cref="SplitHistory.Search"/>
    public WorkerHistory Search(string? current) => this with { Refusals = [], Split = Split.Search(current) };

    /// <summary>The worker has the model after all. A twin that has refused then speaks only for itself.</summary>
    public WorkerHistory AfterSuccess(WorkerProfile worker) => WithoutFailures() with
    {
        Refusals = [.. Refusals.Where(r => r.Worker.Key != worker.Key).Select(r => AreTwins(r.Worker, worker) ? r with { IsOfTwins = false } : r)],
    };

    public WorkerHistory AfterFailure(TimeProvider time) => this with { Failures = (Failures.Count + 1, Failures.Count == 0 ? time.GetTimestamp() : Failures.Since) };

    public WorkerHistory WithoutFailures() => this with { Failures = default };

    public WorkerHistory AfterSetback(TimeProvider time, Random random) =>
        this with { Setbacks = (Setbacks.Count + 1, time.GetTimestamp(), Backoff.Pause(Setbacks.Count, MaxMovePause, random)) };

    public WorkerHistory AfterSwitch() => this with { Failures = default, Setbacks = default };

    /// <summary>With the same files, memory and backend, one worker would refuse what the other does.</summary>
    private static bool AreTwins(WorkerProfile one, WorkerProfile other) => (one.Files, one.Memory, one.Hardware?.Backend) == (other.Files, other.Memory, other.Hardware?.Backend);

    private ImmutableList<Refusal> Current(TimeProvider time) => Refusals.RemoveAll(r => time.GetElapsedTime(r.At) > RefusalLifetime);

    private sealed record Refusal(WorkerProfile Worker, long At, bool IsOfTwins);
}
