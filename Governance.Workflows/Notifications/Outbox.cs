using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications.Messages;
using Governance.Workflows.Notifications.Receivers;

namespace Governance.Workflows.Notifications;

/// <summary>Delivers one receiver's messages, at least once each. It wakes only for news, a retry or a reminder.</summary>
/// <param name="path">Of its <see cref="DeliveryState"/>.</param>
internal sealed partial class Outbox(
    Receiver receiver, string path, GovernanceLedger ledger, Wording wording, TimeSpan reminder, TimeProvider time, ILogger log)
{
    /// <summary>Of batches, a burst goes out at once, and then one per interval. More would use up a service's quota for a halt.</summary>
    public const int BatchBurst = 10, BatchIntervalMs = 600_000;

    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromDays(1);

    /// <summary>A timer does not count the time for which a computer is suspended.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    private readonly Retries _retries = new();
    private readonly Lock _gate = new();
    private volatile DeliveryState _state = null!;
    private volatile TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource? _added;
    private long _nextBatch;   // unix ms

    public string Name => receiver.Name;

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Before the ledger opens, so that a new receiver misses no entry of this run.</summary>
    public void Open()
    {
        try
        {
            _state = DeliveryState.Read(path)!;
        }
        catch (Exception fault) when (fault is JsonException or IOException or UnauthorizedAccessException)
        {
            LogUnreadable(Name, fault.Message);
        }
        if (_state is null)
            Update(_ => new(Now, 0, []));
        else if (_state.IsDisabled)
            LogDisabled(Name);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        await ledger.Opened.WaitAsync(stop);
        // The ledger's store was put back to an earlier state.
        if (_state.Cursor > ledger.State.Size)
            Update(state => state with { Cursor = ledger.State.Size });
        while (true)
        {
            var (commit, reached) = (ledger.NextCommit, _reached.Task);
            _added = new(TaskCreationOptions.RunContinuationsAsynchronously);
            long? wake;
            try
            {
                wake = _state.IsDisabled ? null : await StepAsync(stop);
            }
            catch (Exception fault) when (!stop.IsCancellationRequested)
            {
                // A defect here must not end governance. Its message might hold the address.
                LogDefect(Name, fault.GetType().Name, fault.StackTrace);
                wake = Now + (long)MaxWait.TotalMilliseconds;
            }
            var wait = wake is { } at ? TimeSpan.FromMilliseconds(Math.Clamp(at - Now, 0, MaxWait.TotalMilliseconds)) : Timeout.InfiniteTimeSpan;
            using var timer = CancellationTokenSource.CreateLinkedTokenSource(stop);
            await Task.WhenAny(commit, reached, _added.Task, Task.Delay(wait, time, timer.Token));
            await timer.CancelAsync();
            stop.ThrowIfCancellationRequested();
            if (reached.IsCompleted)
            {
                _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _retries.OnDelivered();
            }
        }
    }

    /// <summary>Sends at once, and only once. If it arrives, a disabled receiver is enabled again, and a backlog goes out.</summary>
    public async Task<Attempt> TestAsync(Notice notice, CancellationToken cancellationToken)
    {
        var attempt = await receiver.SendAsync(notice, cancellationToken);
        if (attempt.Result == AttemptResult.Delivered)
        {
            Update(state => state.IsDisabled ? new(Now, 0, []) : state with { NotBefore = 0 });
            _reached.TrySetResult();
        }
        return attempt;
    }

    /// <returns>False: it is not on disk.</returns>
    public bool Add(EndedBatch batch)
    {
        var isSaved = _state.IsDisabled || Update(state => state with { Batches = state.Batches.With(batch) });
        _added?.TrySetResult();
        return isSaved;
    }

    /// <returns>When there is more to do, unix ms; null: after the next commit.</returns>
    private async Task<long?> StepAsync(CancellationToken stop)
    {
        var (committed, view) = (ledger.Committed, ledger.View);
        // The clock was ahead when this receiver was first set. The entry that has caused this step must count.
        if (_state.Since > Now)
            Update(state => state with { Since = Math.Min(Now, view.State.Time) });
        if (view.Milestones.Forgotten is { } lost && lost.Index >= _state.Cursor && lost.Time >= _state.Since && lost.Index < view.Milestones.Recent[0].Index)
        {
            LogOverflow(Name, Milestones.MaxCount);
            Update(state => state with { Cursor = lost.Index + 1 });
        }
        _nextBatch = Math.Clamp(_nextBatch, Now - (BatchBurst - 1) * BatchIntervalMs, Now + BatchIntervalMs);
        var backlog = Backlog.Of(view, committed, _state, reminder, Now);
        // Batches come last, so that no vote or halt waits for them.
        if (_retries.Choose([.. backlog.Due, .. _nextBatch <= Now ? _state.Batches.Waiting : []]) is not { } message)
            return _state.Batches.Waiting is [] ? backlog.NextReminder : Math.Min(_nextBatch, backlog.NextReminder ?? _nextBatch);
        if (Math.Max(_retries.NotBefore, _state.NotBefore) is var notBefore && notBefore > Now)
            return Math.Min(notBefore, backlog.NextReminder ?? notBefore);
        var notice = wording.Of(message, view.State.Configuration!.Mesh);
        Record(message, notice.Id, await receiver.SendAsync(notice, stop));
        return Now;
    }

    private void Record(Milestone message, string id, Attempt attempt)
    {
        if (attempt.Result == AttemptResult.Delivered)
        {
            _retries.OnDelivered();
            _nextBatch += message is EndedBatch ? BatchIntervalMs : 0;
            Update(state => Backlog.Settle(ledger.View, state, id));
            return;
        }
        if (attempt.Result == AttemptResult.Gone)
        {
            Update(state => state with { IsDisabled = true });
            LogDisabled(Name);
            return;
        }
        if (attempt.RetryAfter is { } asked)
            Update(state => state with { NotBefore = Now + (long)Math.Min(asked.TotalMilliseconds, MaxRetryAfter.TotalMilliseconds) });
        if (_retries.OnFailed(message, attempt.Result, Now))
        {
            Update(state => Backlog.Settle(ledger.View, state, id));
            LogDropped(id, Name, attempt.Cause);
        }
        else
            LogFailed(_retries.Failures == 1 ? LogLevel.Warning : LogLevel.Debug, Name, attempt.Cause);
    }

    /// <summary>Messages go on without a disk. A restart then repeats some.</summary>
    private bool Update(Func<DeliveryState, DeliveryState> change)
    {
        lock (_gate)
            try
            {
                (_state = change(_state)).Write(path);
                return true;
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                LogNotSaved(Name, fault.Message);
                return false;
            }
    }

    [LoggerMessage("Failed to notify {Receiver}; retrying. {Cause}")]
    private partial void LogFailed(LogLevel level, string receiver, string? cause);

    [LoggerMessage(LogLevel.Warning, "Gave up the message {Id} for {Receiver}. {Cause}")]
    private partial void LogDropped(string id, string receiver, string? cause);

    [LoggerMessage(LogLevel.Warning, "The receiver {Receiver} is disabled because it answered 410 Gone. Set a new URL, or run `mesh notify test` once it works again.")]
    private partial void LogDisabled(string receiver);

    [LoggerMessage(LogLevel.Warning, "The receiver {Receiver} is more than {Count} messages behind. The oldest are dropped.")]
    private partial void LogOverflow(string receiver, int count);

    [LoggerMessage(LogLevel.Warning, "Cannot read what {Receiver} was told, so it gets only new messages: {Fault}")]
    private partial void LogUnreadable(string receiver, string fault);

    [LoggerMessage(LogLevel.Warning, "Cannot save what {Receiver} was told: {Fault}")]
    private partial void LogNotSaved(string receiver, string fault);

    [LoggerMessage(LogLevel.Error, "Failed to notify {Receiver} because of {Fault}: {Trace}")]
    private partial void LogDefect(string receiver, string fault, string? trace);
}
