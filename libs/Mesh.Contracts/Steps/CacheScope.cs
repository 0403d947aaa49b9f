using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Contracts.Steps;

/// <summary>How a text is kept. Numbers are the wire format.</summary>
public enum CacheKind : byte
{
    /// <summary>All of it may go to the disk, and to other replicas.</summary>
    Saved = 0,

    /// <summary>Only its public start may.</summary>
    PublicSaved = 1,

    InMemory = 2,

    /// <summary>In memory too. Its owner is made from a user and a salt, so nobody can tell whose it is.</summary>
    Salted = 3,

    /// <summary>A prompt that is read before it is asked. It stays in memory, and gets <see cref="StepStatus.Busy"/> when a person comes.</summary>
    Ahead = 4,

    /// <summary>The same for a prompt that will be <see cref="Salted"/>.</summary>
    SaltedAhead = 5,

    /// <summary>It does not leave the cells, and goes first when room is short.</summary>
    Background = 0xFC,

    /// <summary>A line of the Batch API. It is kept as background work is, and rests while a person computes on its machine.</summary>
    Batch = 0xFD,

    /// <summary>Background work that gets <see cref="StepStatus.Busy"/> where it would need the room of a person's text.</summary>
    Spare = 0xFE,
}

/// <summary>
/// Who may reuse what a session computes. It is like vLLM's cache salt, but the start of the text stays public. The default has no owner and is all public.
/// </summary>
/// <param name="Owner">Of 56 bits; 0 for none. Sessions of one owner share everything.</param>
/// <param name="PrivateFrom">The first position that only the owner may reuse, or <see cref="Nowhere"/>.</param>
public readonly record struct CacheScope(ulong Owner, int PrivateFrom, CacheKind Kind = CacheKind.Saved)
{
    /// <summary>No text reaches this position.</summary>
    public const int Nowhere = StepLimits.Tokens;

    /// <summary>The numbers of real owners are odd.</summary>
    private const ulong Anybody = 2;

    public bool IsBackground => Kind is CacheKind.Background or CacheKind.Batch or CacheKind.Spare;

    public bool IsBatch => Kind == CacheKind.Batch;

    public bool IsSpare => Kind == CacheKind.Spare;

    public bool IsAhead => Kind is CacheKind.Ahead or CacheKind.SaltedAhead;

    /// <summary>The kind that decides with whom it shares.</summary>
    public CacheKind SharedKind => Kind == CacheKind.SaltedAhead ? CacheKind.Salted : Kind;

    /// <summary>It shares only with texts of its own <see cref="SharedKind"/>.</summary>
    public bool IsApart => IsBackground || SharedKind == CacheKind.Salted;

    /// <summary>So many tokens may serve anybody.</summary>
    public int PublicLength => Owner == 0 ? Nowhere : PrivateFrom;

    /// <summary>So many tokens may go to the disk, and to other replicas.</summary>
    public int SavedLength => Kind == CacheKind.Saved ? Nowhere : Kind == CacheKind.PublicSaved ? PublicLength : 0;

    /// <summary>The owner and the kind, as they are sent and stored.</summary>
    public ulong Packed => (Owner << 8) | (byte)Kind;

    public static CacheScope Unpack(ulong packed, int privateFrom) => new(packed >> 8, privateFrom, (CacheKind)(byte)packed);

    /// <summary>A hash, so that workers learn no name. It is the same at every router, and never 0.</summary>
    public static ulong OwnerOf(string id) =>
        (BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"cache {id}"))) >> 8) | 1;

    /// <summary>
    /// The most tokens that texts of the two scopes may share. A private part takes nothing from others either: they could see which of their guesses it had used.
    /// </summary>
    public int SharedWith(CacheScope other) => Owner == other.Owner && (SharedKind == other.SharedKind || !(IsApart || other.IsApart))
        ? Nowhere
        : Math.Min(PublicLength, other.PublicLength);

    /// <summary>Whether an owner's deletion takes the text. It also takes what may be theirs.</summary>
    public bool IsDeletedWith(ulong owner) => Owner == owner || Owner is 0 or Anybody || SharedKind is CacheKind.Salted or CacheKind.Batch;

    /// <summary>All is private, and nothing is saved or copied. Texts without an owner still share with each other.</summary>
    public CacheScope InMemory() => new(Owner == 0 ? Anybody : Owner, 0, CacheKind.InMemory);

    /// <summary>It shares only with the same owner's background work, so it never cuts a conversation back.</summary>
    public CacheScope InBackground(bool isSpare) => InMemory() with { Kind = isSpare ? CacheKind.Spare : CacheKind.Background };

    /// <summary>For reading a prompt of this scope ahead.</summary>
    public CacheScope Ahead() => this with { Kind = SharedKind == CacheKind.Salted ? CacheKind.SaltedAhead : CacheKind.Ahead };

    /// <summary>The scope for a text whose private part, if it has one, may have moved as far up as this position.</summary>
    public CacheScope NoLaterThan(int position) => PublicLength == Nowhere ? this : this with { PrivateFrom = Math.Min(PrivateFrom, position) };
}
