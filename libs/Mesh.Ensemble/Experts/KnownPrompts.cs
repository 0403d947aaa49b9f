using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.Experts;

/// <summary>The texts that a replica has read lately, and so probably has in its prompt cache. Safe for concurrent use.</summary>
public sealed class KnownPrompts
{
    /// <summary>Marks of one generation. Two are kept, which is about as many texts as a worker keeps.</summary>
    private const int Generation = 2048;

    private readonly Lock _gate = new();
    private HashSet<ulong>? _newer, _older;

    /// <param name="marks">See <see cref="PromptMarks.Write"/>.</param>
    public void Add(ReadOnlySpan<ulong> marks)
    {
        lock (_gate)
        {
            if (_newer is null or { Count: >= Generation })
                (_older, _newer) = (_newer, []);
            foreach (var mark in marks)
                _newer.Add(mark);
        }
    }

    /// <summary>Tokens at the start of a text that the replica has read.</summary>
    /// <param name="hashes">See <see cref="PromptMarks.AllOf"/>.</param>
    public int LengthOf(ReadOnlySpan<ulong> hashes)
    {
        if (Volatile.Read(ref _newer) is null)
            return 0;
        lock (_gate)
        {
            var (known, end) = (0, 1);
            for (; end <= hashes.Length; end++)
                if (PromptMarks.IsAlwaysMarked(end))
                    if (Has(hashes[end - 1]))
                        known = end;
                    else
                        break;
            while (--end > known && !Has(hashes[end - 1]))
            {
            }
            return end * PromptMarks.Block;
        }
    }

    private bool Has(ulong mark) => _newer!.Contains(mark) || _older?.Contains(mark) == true;
}
