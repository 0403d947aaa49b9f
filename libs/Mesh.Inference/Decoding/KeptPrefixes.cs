using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// What finished sessions left: their tokens, and the model's memory of them outside the cells, which every decode looks over. The least recently used go first. For one thread.
/// </summary>
/// <param name="canCut">The model can drop the end of a sequence; else only the whole of one is of use.</param>
internal sealed class KeptPrefixes(bool canCut) : IDisposable
{
    private const int MostEntries = 256;
    private readonly List<Kept> _entries = [];   // the most recently used last
    private long _bytes;

    /// <summary>Of all that is kept. May be read from any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <param name="most">Bytes that all may take together.</param>
    public void Keep(DecodeContext context, Sequence sequence, long most)
    {
        // Whoever begins with the longer one can do without the shorter.
        if (canCut)
            Drop(kept => sequence.Tokens.StartsWith(kept.Tokens));
        try
        {
            var kept = new Kept([.. sequence.Tokens], [.. sequence.Scores], context.Save(sequence.Id));
            _entries.Add(kept);
            _bytes += (long)kept.State.Length;
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // It is computed again when it is wanted.
        }
        Limit(most);
    }

    public void Limit(long most)
    {
        while (_entries.Count > 0 && (_bytes > most || _entries.Count > MostEntries))
            Remove(0);
    }

    /// <summary>The one that saves a prompt the most decodes.</summary>
    public (Kept? Kept, PromptMatch Match) Best(StepRequest prompt)
    {
        var (best, match) = ((Kept?)null, default(PromptMatch));
        foreach (var kept in _entries)
            if (PromptMatch.Of(prompt, kept.Tokens, kept.Scores) is var its && its.Saved > match.Saved && (canCut || its.Saved == kept.Tokens.Length))
                (best, match) = (kept, its);
        return (best, match);
    }

    /// <summary>Puts it into an empty sequence, whole.</summary>
    /// <returns>False: there is no room.</returns>
    public bool Restore(Kept kept, DecodeContext context, Sequence sequence)
    {
        if (!context.Restore(sequence.Id, kept.State))
            return false;
        sequence.Fill(kept.Tokens, kept.Scores);
        _entries.Remove(kept);
        _entries.Add(kept);
        return true;
    }

    public void Dispose() => Limit(-1);

    private void Drop(Predicate<Kept> which)
    {
        for (var i = _entries.Count - 1; i >= 0; i--)
            if (which(_entries[i]))
                Remove(i);
    }

    private void Remove(int index)
    {
        _bytes -= (long)_entries[index].State.Length;
        _entries[index].State.Dispose();
        _entries.RemoveAt(index);
    }

    internal sealed record Kept(int[] Tokens, float[] Scores, NativeBlock State);
}
