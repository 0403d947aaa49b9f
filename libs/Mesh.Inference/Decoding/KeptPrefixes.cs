using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// What finished sessions left: their tokens, and the model's memory of them outside the cells, which every decode looks over. The least recently used go first. For one thread.
/// </summary>
internal sealed class KeptPrefixes : IDisposable
{
    private const int MostEntries = 256;
    private readonly List<Kept> _entries = [];   // the most recently used last
    private long _bytes;

    /// <summary>Of all that is kept. May be read from any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public IReadOnlyList<Kept> Entries => _entries;

    /// <param name="most">Bytes that all may take together.</param>
    public void Keep(DecodeContext context, Sequence sequence, long most)
    {
        var bytes = context.SavedBytes(sequence.Id);
        if (bytes > most)
            return;
        // Whoever begins with the longer one can do without the shorter.
        for (var i = _entries.Count - 1; i >= 0; i--)
            if (sequence.Tokens.StartsWith(_entries[i].Tokens) && _entries[i].Tokens.Length <= sequence.Scope.SharedWith(_entries[i].Scope))
                Remove(i);
        Limit(most - bytes, MostEntries - 1);
        try
        {
            _entries.Add(new([.. sequence.Tokens], [.. sequence.Scores], sequence.Scope, context.Save(sequence.Id)));
            _bytes += bytes;
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // It is computed again when it is wanted.
        }
    }

    public void Limit(long most) => Limit(most, MostEntries);

    /// <summary>Puts it into an empty sequence, whole.</summary>
    /// <returns>False: there is no room, and the sequence is still empty.</returns>
    public bool Restore(Kept kept, DecodeContext context, Sequence sequence)
    {
        if (!context.Restore(sequence.Id, kept.State))
            return false;
        sequence.Fill(kept.Tokens, kept.Scores);
        sequence.Scope = kept.Scope;
        _entries.Remove(kept);
        _entries.Add(kept);
        return true;
    }

    public void Dispose() => Limit(-1);

    private void Limit(long most, int entries)
    {
        while (_entries.Count > 0 && (_bytes > most || _entries.Count > entries))
            Remove(0);
    }

    private void Remove(int index)
    {
        _bytes -= (long)_entries[index].State.Length;
        _entries[index].State.Dispose();
        _entries.RemoveAt(index);
    }

    internal sealed record Kept(int[] Tokens, float[] Scores, CacheScope Scope, NativeBlock State);
}
