namespace Mesh.Contracts.Steps;

/// <summary>
/// Hashes of the beginnings of a text, by which a router tells what a replica has in its prompt cache. They are the same in every process, so they can be sent.
/// Behind the public start they differ for each owner, so the choice of a replica tells nothing of what others have asked.
/// </summary>
public static class PromptMarks
{
    /// <summary>Tokens from one hash to the next.</summary>
    public const int Block = 8;

    /// <summary>Marks of one text at most.</summary>
    public const int Max = 64;

    /// <summary>A question lacks at most so many of the last tokens that were read ahead for it: those with which the template ends a prompt.</summary>
    public const int OpenEnd = 64;

    /// <summary>The hash of no tokens.</summary>
    public const ulong Empty = 0xCBF29CE484222325;

    /// <summary>The next turn of a conversation may differ in the last few tokens, so the last blocks are all marked.</summary>
    private const int LastBlocks = 4;

    /// <summary>The hash of a text with one more token. It is no protection against somebody who looks for collisions.</summary>
    public static ulong Add(ulong hash, int token)
    {
        hash = (hash ^ (uint)token) * 0x9E3779B97F4A7C15;
        return hash ^ (hash >> 29);
    }

    /// <summary>Whether every text that is so long has a mark here. There are four such places in each doubling of the length.</summary>
    /// <param name="blocks">1 or more.</param>
    public static bool IsAlwaysMarked(int blocks) => blocks < 8 || blocks % (1 << (int.Log2(blocks) - 2)) == 0;

    /// <param name="tokens">At most <see cref="StepLimits.Tokens"/>; of a longer text only so many count.</param>
    /// <param name="marks">Room for <see cref="Max"/>.</param>
    /// <returns>How many were written.</returns>
    public static int Write(ReadOnlySpan<int> tokens, Span<ulong> marks, CacheScope scope = default)
    {
        var (hash, count, blocks) = (Empty, 0, Math.Min(tokens.Length, StepLimits.Tokens) / Block);
        for (var block = 1; block <= blocks; block++)
        {
            foreach (var token in tokens.Slice((block - 1) * Block, Block))
                hash = Add(hash, token);
            if (IsAlwaysMarked(block) || block > blocks - LastBlocks)
                marks[count++] = MarkOf(hash, block * Block, scope);
        }
        return count;
    }

    /// <summary>The hash of the text up to the end of each of its blocks.</summary>
    public static ulong[] AllOf(ReadOnlySpan<int> tokens, CacheScope scope = default)
    {
        var (hashes, hash) = (new ulong[tokens.Length / Block], Empty);
        for (var i = 0; i < hashes.Length * Block; i++)
            hashes[i / Block] = MarkOf(hash = Add(hash, tokens[i]), i + 1, scope);
        return hashes;
    }

    private static ulong MarkOf(ulong hash, int length, CacheScope scope) => length <= scope.PublicLength ? hash : hash ^ scope.Owner;
}
