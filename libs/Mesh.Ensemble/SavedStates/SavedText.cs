using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.SavedStates;

/// <summary>The part of a session's text whose state may be copied.</summary>
/// <param name="tokens">As the session has them. Marks are made of these.</param>
/// <param name="own">As the expert reads them. Blocks are named by these.</param>
internal sealed class SavedText(int[] tokens, CacheScope scope, int[] own, CacheScope ownScope)
{
    /// <summary>Fewer tokens are read sooner than they are looked for and copied.</summary>
    public const int MinTokens = 512;

    private ulong[]? _hashes;

    public int[] Tokens => own;

    public CacheScope Scope => ownScope;

    private int Excess => own.Length - tokens.Length;

    /// <summary>How many of its tokens the replica has read or saved, as far as this router knows.</summary>
    public int KnownAt(ExpertPeer peer)
    {
        _hashes ??= PromptMarks.AllOf(tokens, scope);
        return Math.Max(peer.Load.Prompts.LengthOf(_hashes), peer.Load.Saved.Texts.LengthOf(_hashes)) is > 0 and var known ? known + Excess : 0;
    }

    /// <summary>The replica has saved so many of its tokens.</summary>
    public void MarkAt(ExpertPeer peer, int length)
    {
        if (length <= Math.Max(0, Excess))
            return;
        Span<ulong> marks = stackalloc ulong[PromptMarks.Max];
        peer.Load.Saved.Texts.Add(marks[..PromptMarks.Write(tokens.AsSpan(0, length - Excess), marks, scope)]);
    }
}
