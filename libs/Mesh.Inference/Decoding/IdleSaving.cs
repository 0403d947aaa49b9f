using System.Collections.Concurrent;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>When conversations that stay in the cells are saved, so that they outlive the process. For the decode thread.</summary>
internal sealed class IdleSaving : IDisposable
{
    /// <summary>Saving takes at most one part in so many of the decode thread's time.</summary>
    private const int TimeShare = 20;

    /// <summary>It waits for a pause of the first length, but an agent that never pauses is saved after the second.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1), Overdue = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<(int[] Text, TaskCompletionSource Done)> _asked = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly StateSaver _saver;
    private readonly BlockStore _store;
    private readonly Sequence[] _sequences;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>The <see cref="Sequence.LastUse"/> that each sequence was saved at.</summary>
    private readonly long[] _saved;

    private long? _unsavedSince;
    private (long Since, TimeSpan Length) _pause;
    private volatile bool _isDue;

    public IdleSaving(StateSaver saver, BlockStore store, Sequence[] sequences, TimeProvider time)
    {
        (_saver, _store, _sequences, _time, _saved) = (saver, store, sequences, time, new long[sequences.Length]);
        _timer = time.CreateTimer(_ => OnQuiet(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called by other threads when <see cref="Proceed"/> has something to do.</summary>
    public Action? Wake { get; set; }

    public void OnSessionEnded()
    {
        if (!_store.HasDisk)
            return;
        if (_time.GetElapsedTime(_unsavedSince ??= _time.GetTimestamp()) >= Overdue)
            SaveFinished();
        var pause = _pause.Length - _time.GetElapsedTime(_pause.Since);
        _timer.Change(pause > Quiet ? pause : Quiet, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Has the conversations that begin like a text saved after the next batch. For any thread.</summary>
    public Task SaveAsync(ReadOnlyMemory<int> text)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked.Enqueue((text.ToArray(), done));
        Wake?.Invoke();
        return Task.WhenAny(done.Task, _ended.Task);
    }

    /// <summary>Between two batches.</summary>
    public void Proceed()
    {
        while (_asked.TryDequeue(out var asked))
        {
            foreach (var sequence in _sequences)
                if (!sequence.IsBusy && sequence.CommonPrefix(asked.Text) >= BlockStore.MinTokens)
                    _saver.SaveForDisk(sequence);
            asked.Done.SetResult();
        }
        if (!_isDue)
            return;
        _isDue = false;
        SaveFinished();
    }

    /// <summary>Before the model is unloaded. It also saves what has been read of a prompt.</summary>
    public void SaveAll()
    {
        if (_store.HasDisk)
            Array.ForEach(_sequences, Save);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _ended.TrySetResult();
    }

    private void OnQuiet()
    {
        _isDue = true;
        Wake?.Invoke();
    }

    private void SaveFinished()
    {
        var (begun, isAll) = (_time.GetTimestamp(), true);
        foreach (var sequence in _sequences)
            if (sequence is { Session.Value: 0, IsBusy: false })
                Save(sequence);
            else
                isAll = false;
        _store.WriteSoon();
        _pause = (begun, _time.GetElapsedTime(begun) * TimeShare);
        if (isAll)
            _unsavedSince = null;
    }

    private void Save(Sequence sequence)
    {
        if (_saved[sequence.Id] != sequence.LastUse && Math.Min(sequence.Length, sequence.Scope.SavedLength) >= BlockStore.MinTokens)
            _saver.SaveForDisk(sequence);
        _saved[sequence.Id] = sequence.LastUse;
    }
}
