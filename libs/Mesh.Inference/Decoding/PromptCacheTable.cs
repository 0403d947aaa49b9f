using Mesh.Contracts.Steps;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Brings entries of the prompt cache from disk to a lane's cells and back. Threads of the pool read and write the files, and only sessions whose prompts begin with an entry
/// wait for it. The decode thread, which alone uses this, copies states and checks them by one token. In the cells an entry is a finished session like any other.
/// </summary>
internal sealed class PromptCacheTable(PromptCacheFolder folder, DecodeContext context, SequenceTable sequences, AbortFlag abort, int vocabulary, TimeProvider time) : IDisposable
{
    private readonly PromptCacheProbe _probe = new(context, sequences, abort, vocabulary);
    private readonly List<PromptCacheLoad> _loads = [];
    private Task _writing = Task.CompletedTask;
    private (Sequence Sequence, int Length)? _computed;

    /// <summary>Called by other threads when <see cref="Proceed"/> has something to do.</summary>
    public Action? Wake { get; set; }

    /// <summary>Whether a new session must wait for what its prompt begins with.</summary>
    public bool Waits(StepWork work, ReadOnlySpan<int> prompt)
    {
        work.CacheLoad ??= Load(work.Request, prompt);
        return work.CacheLoad is { IsWorthWaiting: true };
    }

    /// <summary>Between two decodes: puts what was read into the cells, and makes an entry of what was computed.</summary>
    public void Proceed()
    {
        if (_computed is var (sequence, length))
            Keep(sequence, length);
        _computed = null;
        for (var i = _loads.Count - 1; i >= 0; i--)
        {
            var load = _loads[i];
            if (!load.Reading.IsCompleted)
                continue;
            _loads.RemoveAt(i);
            load.IsOver = true;
            using var state = load.Reading.Result;
            load.WasDropped = state is null || !Restore(load.Entry, state);
        }
    }

    /// <summary>Remembers the prompt of a session that begins, and what of it shall become an entry once it is computed.</summary>
    public void Learn(StepWork work, ReadOnlySpan<int> prompt)
    {
        var lost = work.CacheLoad is { WasDropped: true } load ? load.Entry.Head.Tokens.AsSpan().CommonPrefixLength(prompt) : 0;
        work.CacheEntryLength = folder.Learn(prompt, lost);
    }

    /// <summary>A session has computed its prompt, of which so many tokens shall become an entry.</summary>
    public void Computed(Sequence sequence, int length)
    {
        // Not at once: others have yet to read their logits, which a decode takes away.
        if (length > 0)
            _computed = (sequence, length);
    }

    /// <summary>Waits for the file that is written, not for those that are read.</summary>
    public void Dispose()
    {
        _writing.Wait();
        foreach (var load in _loads)
            load.Reading.ContinueWith(reading => reading.Result?.Dispose(), TaskScheduler.Default);
        _probe.Dispose();
    }

    private void Keep(Sequence sequence, int length)
    {
        // The sequence may have got another text since it was computed.
        if (length > sequence.Scope.PublicLength)
            return;
        // One at a time, since each takes memory until it is written; the next session that begins so tries again.
        if (!_writing.IsCompleted || length < PromptCacheFolder.MinTokens || sequence.Length < length || sequences.Spare(1) is not { } copy || sequence.Length < length)
            return;
        NativeBlock? saved = null;
        try
        {
            // A model with checkpoints can only go back to one of them.
            sequences.Rewinder.Copy(sequence, copy);
            sequences.Rewinder.Resume(copy, length - 1);
            int[] tokens = [.. sequence.Tokens[..(copy.Length + 1)]];
            if (tokens.Length < PromptCacheFolder.MinTokens)
                return;
            // A restored state must be able to decode the last token again.
            saved = context.Memory.HasState ? context.Save(copy.Id) : null;
            if (_probe.Ask(copy, tokens[^1]) is not { } next || folder.Begin(new(tokens, next)) is not { } entry)
                return;
            var state = saved ?? context.Save(copy.Id);
            saved = null;
            _writing = Task.Run(() =>
            {
                using (state)
                    folder.Write(entry, state);
            });
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // The prefix stays in memory only.
        }
        finally
        {
            saved?.Dispose();
            sequences.Rewinder.Clear(copy);
        }
    }

    private PromptCacheLoad? Load(StepRequest request, ReadOnlySpan<int> prompt)
    {
        if (folder.Longest(prompt) is not ({ } entry, var length) || length < sequences.Known(request) + PromptCacheFolder.MinTokens)
            return null;
        if (_loads.Find(l => l.Entry == entry) is { } known)
            return known;
        var reading = Task.Run(() => folder.Read(entry));
        // A disk that hangs must not keep a session from what it can compute itself.
        var limit = Task.Delay(TimeSpan.FromSeconds(length / Math.Max(1, context.Speed.Speed.Prompt)), time);
        foreach (var task in (ReadOnlySpan<Task>)[reading, limit])
            task.ContinueWith(_ => Wake?.Invoke(), TaskScheduler.Default);
        var load = new PromptCacheLoad(entry, reading, limit);
        _loads.Add(load);
        return load;
    }

    /// <returns>False: the state is of no use, and its file dropped.</returns>
    private bool Restore(PromptCacheEntry entry, NativeBlock state)
    {
        var tokens = entry.Head.Tokens;
        if (sequences.Spare(tokens.Length) is not { } sequence)
            return true;
        var isIn = context.Restore(sequence.Id, state);
        if (!isIn && !sequences.HasRoom(tokens.Length))
            return true;
        var held = context.Memory.HasState ? tokens.Length - 1 : tokens.Length;
        sequence.Fill(tokens.AsSpan(0, held));
        var isWhole = isIn && context.LastPosition(sequence.Id) == held - 1;
        if (isWhole)
        {
            sequences.Rewinder.Resume(sequence, tokens.Length - 1);
            sequences.Rewinder.AddCheckpoint(sequence);
        }
        var isConfirmed = isWhole ? _probe.Confirms(sequence, entry.Head) : false;
        if (isConfirmed is true)
            return true;
        sequences.Rewinder.Discard(sequence, held);
        if (isConfirmed is null)
            return true;
        folder.Drop(entry, isWhole ? "the model's output differs after restoring it" : "the state does not fit the cache");
        return false;
    }
}
