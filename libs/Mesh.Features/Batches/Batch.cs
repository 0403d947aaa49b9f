using System.Text.Json.Serialization;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Batches;

/// <summary>OpenAI's words.</summary>
public static class BatchStatus
{
    public const string Validating = "validating", InProgress = "in_progress", Finalizing = "finalizing", Cancelling = "cancelling";
    public const string Completed = "completed", Failed = "failed", Expired = "expired", Cancelled = "cancelled";
}

/// <param name="Line">Counts from 1. Null: the whole file is at fault.</param>
public sealed record BatchError(string? Code, string Message, string? Param = null, int? Line = null);

/// <summary>So many lines were done at that time.</summary>
public readonly record struct Progress(long At, int Done);

/// <summary>A row of <c>batches</c>. Times are ticks.</summary>
/// <param name="Metadata">A JSON object.</param>
/// <param name="Lifetime">Of its result files.</param>
public sealed record Batch(
    string Id, BatchSender Sender, string Endpoint, string InputFile, string Filename, string Metadata, TimeSpan Lifetime, long Created)
{
    public const int MaxLines = 50_000, MaxErrors = 100;

    public static readonly TimeSpan Window = TimeSpan.FromHours(24), Retention = TimeSpan.FromDays(30);

    /// <summary>The time left follows the pace of the last one to two of these.</summary>
    private static readonly TimeSpan PaceInterval = TimeSpan.FromMinutes(1);

    /// <summary>It has a column of its own, which a join of users changes.</summary>
    [JsonIgnore]
    public string Owner { get; init; } = "";

    public string Status { get; init; } = BatchStatus.Validating;

    /// <summary>Of its first line.</summary>
    public string? Model { get; init; }

    /// <summary>No router works on it before this. Null: it has ended, and its lines are deleted.</summary>
    public long? Due { get; init; } = 0;

    /// <summary>Why it waits, until a line succeeds again.</summary>
    public string? Paused { get; init; }

    /// <summary>Of its lines and their results. They count among its owner's files.</summary>
    public long Bytes { get; init; }

    public IReadOnlyList<BatchError> Errors { get; init; } = [];
    public int Total { get; init; }
    public int Completed { get; init; }
    public int Failed { get; init; }
    public BatchUsage Usage { get; init; }

    /// <summary>The pace is measured from here.</summary>
    public Progress? Earlier { get; init; }

    /// <summary>It replaces <see cref="Earlier"/> after <see cref="PaceInterval"/>.</summary>
    public Progress? Later { get; init; }

    public long? Started { get; init; }

    /// <summary>From then on no result is taken.</summary>
    public long? Closed { get; init; }

    public long? Ended { get; init; }
    public string? OutputFile { get; init; }
    public string? ErrorFile { get; init; }

    /// <summary>Governance has heard of its end.</summary>
    public bool IsTold { get; init; }

    [JsonIgnore]
    public long Deadline => Created + Window.Ticks;

    [JsonIgnore]
    public int Done => Completed + Failed;

    [JsonIgnore]
    public bool IsOpen => Status is BatchStatus.Validating or BatchStatus.InProgress;

    public static ApiException NotFound() => ApiErrors.NotFound("You have no batch with this id.", "batch_id", "batch_not_found");

    /// <returns>Null: it does not run, or its pace is not known yet.</returns>
    public TimeSpan? TimeLeft(long now) => this is { Status: BatchStatus.InProgress, Paused: null, Earlier: { } since } && Done > since.Done
        ? TimeSpan.FromTicks(Math.Max(now - since.At, 0)) / (Done - since.Done) * (Total - Done)
        : null;

    /// <summary>Call it when results have come.</summary>
    internal Batch WithPace(long now) => Later is { } later && now - later.At < PaceInterval.Ticks ? this
        : this with { Earlier = Later ?? new(now, Done), Later = new(now, Done) };

    internal Batch Pause(string reason, long until) => this with { Paused = reason, Due = until, Earlier = null, Later = null };

    internal Batch Close(string status, long now) => this with { Status = status, Closed = now, Due = 0, Paused = null };
}
