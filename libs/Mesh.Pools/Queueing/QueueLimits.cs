using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Queueing;

/// <summary>The limits of one pool's queue.</summary>
/// <param name="MaxConcurrent">Answers that are generated at the same time, 1 or more.</param>
/// <param name="MaxQueued">Answers that may wait for their turn.</param>
/// <param name="QueueTimeout">Longest wait for a turn.</param>
/// <param name="BackgroundShare">Share of the places and tokens that the mesh's own work takes at most, above 0 and below 1.</param>
public sealed record QueueLimits(int MaxConcurrent, int MaxQueued, TimeSpan QueueTimeout, double BackgroundShare)
{
    /// <summary>No client is told to stay away for longer.</summary>
    internal static readonly TimeSpan MaxRetryAfter = TimeSpan.FromMinutes(1);

    /// <summary>So many experts may read one prompt, so it takes as many more to answer more at once.</summary>
    private const int WritersAsOne = 8;

    /// <summary>With the defaults, those that run and those that wait then stay below the 4,096 connections that a router takes.</summary>
    private const int MaxFactor = 64, MaxGrownQueue = 2048;

    /// <summary><see cref="MaxConcurrent"/> is for one replica, and grows with more.</summary>
    public bool ConcurrentGrows { get; init; }

    /// <summary><see cref="MaxQueued"/> grows when <see cref="MaxConcurrent"/> does.</summary>
    public bool QueuedGrows { get; init; }

    /// <summary>The limits of a pool with these replicas.</summary>
    internal QueueLimits For(PeerIndex peers)
    {
        var (replicas, writers) = (1, 0);
        foreach (var expert in peers.Experts)
            (replicas, writers) = (Math.Max(replicas, expert.Count(peer => !peer.OnlyByName)), writers + expert.Count(peer => peer is { Writes: true, OnlyByName: false }));
        return For(replicas, writers);
    }

    /// <param name="replicas">Of the expert that has most, 1 or more.</param>
    /// <param name="writers">The pool's replicas that write text.</param>
    public QueueLimits For(int replicas, int writers)
    {
        var factor = Math.Min(Math.Max(replicas, writers / WritersAsOne), MaxFactor);
        return this with { MaxConcurrent = MaxConcurrent * factor, MaxQueued = QueuedGrows ? Math.Min(MaxQueued * factor, MaxGrownQueue) : MaxQueued };
    }
}
