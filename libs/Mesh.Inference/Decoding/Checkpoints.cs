using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// The saved states of recurrent and sliding layers, each with the tokens that led to it. A state depends on these tokens only, so a checkpoint serves every sequence that begins
/// with them and may share them. The least recently used go first. For one thread.
/// </summary>
internal sealed class Checkpoints : IDisposable
{
    private const int MaxEntries = 128;
    private readonly List<Checkpoint> _entries = [];   // the most recently used last
    private long _bytes;

    /// <summary>Of all checkpoints. May be read from any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Saves the state after a sequence's last token, unless there is one already.</summary>
    /// <param name="maxBytes">What all may take together.</param>
    public void Add(DecodeContext context, Sequence sequence, long maxBytes)
    {
        if (Touch(sequence.Tokens, sequence.Scope))
            return;
        var bytes = context.SavedBytes(sequence.Id, StatePart.Checkpoint) + sizeof(int) * (long)sequence.Length;
        if (bytes > maxBytes)
            return;
        Limit(maxBytes - bytes, MaxEntries - 1);
        try
        {
            _entries.Add(new([.. sequence.Tokens], sequence.Scope, context.Save(sequence.Id, StatePart.Checkpoint)));
            _bytes += _entries[^1].Bytes;
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // The text is read again when it is wanted.
        }
    }

    /// <summary>Marks the checkpoint after exactly these tokens as used.</summary>
    /// <returns>False: there is none.</returns>
    public bool Touch(ReadOnlySpan<int> tokens, CacheScope scope)
    {
        if (LatestIn(tokens, scope) is not { } found || found.Tokens.Length < tokens.Length)
            return false;
        _entries.Remove(found);
        _entries.Add(found);
        return true;
    }

    /// <summary>The checkpoint that lies furthest into a text; null: there is none.</summary>
    public Checkpoint? LatestIn(ReadOnlySpan<int> text, CacheScope scope)
    {
        Checkpoint? latest = null;
        foreach (var entry in _entries)
            if (entry.Tokens.Length > (latest?.Tokens.Length ?? 0) && entry.Tokens.Length <= scope.SharedWith(entry.Scope) && text.StartsWith(entry.Tokens))
                latest = entry;
        return latest;
    }

    /// <summary>Drops the checkpoint after exactly these tokens, if there is one.</summary>
    public void Remove(ReadOnlySpan<int> tokens, CacheScope scope)
    {
        if (Touch(tokens, scope))
            RemoveAt(_entries.Count - 1);
    }

    public void Limit(long maxBytes) => Limit(maxBytes, MaxEntries);

    public void Dispose() => Limit(0, 0);

    private void Limit(long maxBytes, int maxEntries)
    {
        while (_entries.Count > 0 && (_bytes > maxBytes || _entries.Count > maxEntries))
            RemoveAt(0);
    }

    private void RemoveAt(int index)
    {
        _bytes -= _entries[index].Bytes;
        _entries[index].State.Dispose();
        _entries.RemoveAt(index);
    }

    internal sealed record Checkpoint(int[] Tokens, CacheScope Scope, NativeBlock State)
    {
        public long Bytes => (long)State.Length + sizeof(int) * (long)Tokens.Length;
    }
}
