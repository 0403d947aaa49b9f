namespace Mesh.Contracts.Steps;

/// <summary>
/// Who may reuse what a session computes. It is like vLLM's cache salt, but the start of the text stays public. The default has no owner and is all public.
/// </summary>
/// <param name="Owner">Sessions of one owner share everything; 0 for none.</param>
/// <param name="PrivateFrom">The first position that only the owner may reuse, or <see cref="Nowhere"/>.</param>
public readonly record struct CacheScope(ulong Owner, int PrivateFrom)
{
    /// <summary>No text reaches this position.</summary>
    public const int Nowhere = StepLimits.Tokens;

    /// <summary>The numbers of real owners are odd.</summary>
    private const ulong Anybody = 2;

    /// <summary>The lowest byte of the owner of background work. To an earlier release that is an owner like any other.</summary>
    private const byte BackgroundTag = 0xFC, SpareTag = 0xFE;

    /// <summary>Its text is never saved, and goes first when room is short.</summary>
    public bool IsBackground => (Owner & 0xFF) is BackgroundTag or SpareTag;

    /// <summary>Background work that gets <see cref="StepStatus.Busy"/> where it would need the room of a person's text.</summary>
    public bool IsSpare => (Owner & 0xFF) == SpareTag;

    /// <summary>So many tokens may serve anybody, and may go to the disk.</summary>
    public int PublicLength => Owner == 0 ? Nowhere : PrivateFrom;

    /// <summary>
    /// The most tokens that texts of the two scopes may share. A private part takes nothing from others either: they could see which of their guesses it had used.
    /// </summary>
    public int SharedWith(CacheScope other) => Owner == other.Owner ? Nowhere : Math.Min(PublicLength, other.PublicLength);

    /// <summary>All is private, so nothing is saved or copied. Texts without an owner still share with each other.</summary>
    public CacheScope InMemory() => new(Owner == 0 ? Anybody : Owner, 0);

    /// <summary>It shares only with the same owner's background work, so it never cuts a conversation back.</summary>
    public CacheScope InBackground(bool isSpare) => new((Owner << 8) | (isSpare ? SpareTag : BackgroundTag), 0);

    /// <summary>The scope for a text whose private part, if it has one, may have moved as far up as this position.</summary>
    public CacheScope NoLaterThan(int position) => PublicLength == Nowhere ? this : new(Owner, Math.Min(PrivateFrom, position));
}
