namespace Mesh.Inference.PromptCache;

/// <summary>The last conversations that began at an expert, to find out what several of them begin with: a system prompt. For one thread at a time.</summary>
internal sealed class PromptHistory
{
    /// <summary>Conversations that are remembered; the oldest is forgotten first.</summary>
    public const int MaxPrompts = 32;

    /// <summary>So many others must begin alike.</summary>
    private const int Others = 2;

    /// <summary>What the end of a prompt, where the answer begins, may differ in from the same place in the next turn.</summary>
    private const int Opening = 4;

    private readonly List<int[]> _prompts = [];

    /// <summary>Remembers a prompt.</summary>
    /// <returns>How many tokens it begins with that at least two other conversations begin with too; 0 for the next turn of one, or the same once more.</returns>
    public int Add(ReadOnlySpan<int> prompt)
    {
        Span<int> longest = stackalloc int[Others];
        longest.Clear();
        for (var i = 0; i < _prompts.Count; i++)
        {
            var common = prompt.CommonPrefixLength(_prompts[i]);
            if (IsSameChat(common, prompt.Length, _prompts[i].Length))
            {
                var last = prompt.Length > _prompts[i].Length ? prompt.ToArray() : _prompts[i];
                _prompts.RemoveAt(i);
                _prompts.Add(last);
                return 0;
            }
            if (common <= longest[^1])
                continue;
            longest[^1] = common;
            longest.Sort((a, b) => b.CompareTo(a));
        }
        if (_prompts.Count == MaxPrompts)
            _prompts.RemoveAt(0);
        _prompts.Add([.. prompt]);
        return longest[^1];
    }

    private static bool IsSameChat(int common, int length, int before) =>
        common > 0 && (common == length || common == before || (before - common <= Opening && length - before > 2 * Opening));
}
