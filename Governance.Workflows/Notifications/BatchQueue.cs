using Governance.Workflows.Notifications.Messages;

namespace Governance.Workflows.Notifications;

/// <summary>The batches that one receiver is still owed, oldest first; format 51. The ledger does not have them.</summary>
/// <param name="Seen">The newest ids. A router repeats a report before it sends many others.</param>
internal sealed record BatchQueue(EndedBatch[] Waiting, string[] Seen)
{
    public const int MaxWaiting = 20, MaxSeen = 1000;

    /// <summary>If there is no room, the last message counts it.</summary>
    public BatchQueue With(EndedBatch ended) => Seen.Contains(ended.Batch.Id) ? this : new(
        Waiting.Length < MaxWaiting ? [.. Waiting, ended] : [.. Waiting[..^1], Waiting[^1] with { LeftOut = Waiting[^1].LeftOut + 1 }],
        [.. Seen.TakeLast(MaxSeen - 1), ended.Batch.Id]);
}
