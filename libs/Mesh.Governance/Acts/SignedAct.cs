using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Texts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Acts;

/// <summary>What a person does, as data.</summary>
public interface IAct<T> where T : IAct<T>
{
    /// <summary>The first line of its text is <c>mesh-[kind]/v1</c>.</summary>
    static abstract string Kind { get; }

    static abstract JsonTypeInfo<T> Json { get; }

    string Mesh { get; }

    /// <exception cref="ActRefusedException">A field is out of bounds.</exception>
    void Check();
}

/// <summary>An act and who says so: a signed note of two lines, its kind and one line of canonical JSON.</summary>
/// <param name="Hash">SHA-256 of the note's text in hex: the act's id, whoever signs it.</param>
public sealed record SignedAct<T>(T Act, SignedNote Note, string Hash) where T : IAct<T>
{
    /// <summary>The member who is said to have signed, when they did, with the key that they have now.</summary>
    /// <exception cref="ActRefusedException">They are no member, or did not sign.</exception>
    public Member SignedBy(string name, MeshConfiguration configuration)
    {
        var member = configuration.Find(name) ?? throw new ActRefusedException(ActCode.UnknownMember, $"'{name}' is not a member of this mesh.");
        return Note.IsSignedBy(member.Verifier)
            ? member
            : throw new ActRefusedException(ActCode.WrongSignature, $"This {T.Kind} is not signed with the current key of '{name}'.");
    }

    /// <summary>The node of this name and kind, if it signed; otherwise null.</summary>
    public MeshNode? SignedByNode(string name, NodeKind kind, MeshConfiguration configuration) =>
        configuration.Nodes.FirstOrDefault(n => n.Name == name && n.Kind == kind && Note.IsSignedBy(n.Verifier.As(KeyKind.Note)));

    /// <summary>Whether a replica of the router fleet of this name signed, with a key that holds now.</summary>
    public bool IsSignedByRouterFleet(string name, MeshConfiguration configuration) =>
        configuration.FindFleet(name) is { Role: NodeKind.Router } fleet && fleet.Verifiers.Any(Note.IsSignedBy);

    /// <summary>Every member who signed. Signatures of others say nothing.</summary>
    public IReadOnlyList<Member> Signers(MeshConfiguration configuration) =>
        [.. configuration.Members.Where(m => Note.Signatures.Any(s => s.Name == m.Name) && Note.IsSignedBy(m.Verifier))];
}

/// <summary>Makes acts and reads them.</summary>
public static class SignedAct
{
    /// <summary>Of a note: as a string of an entry, at most twice as long, it still fits into one.</summary>
    public const int MostBytes = 30 * 1024;
    private const int MostSkewSeconds = 300;
    private const long MostSeconds = 253_402_300_799;   // the end of the year 9999

    /// <exception cref="ActRefusedException">A field is out of bounds.</exception>
    public static SignedAct<T> Sign<T>(T act, params ReadOnlySpan<SigningKey> keys) where T : IAct<T>
    {
        act.Check();
        try
        {
            var text = Text(act);
            Secrecy.Check(text);
            return Bounded(act, SignedNote.Sign(text, keys));
        }
        catch (FormatException e)
        {
            throw Invalid<T>(e.Message);
        }
    }

    /// <summary>The text of an act, to be signed by somebody who keeps their key to themselves.</summary>
    /// <exception cref="ActRefusedException">A field is out of bounds.</exception>
    public static string TextOf<T>(T act) where T : IAct<T>
    {
        act.Check();
        return Text(act);
    }

    /// <exception cref="ActRefusedException">It is no such act, is not written in its one canonical form, or a field is out of bounds.</exception>
    public static SignedAct<T> Parse<T>(string note) where T : IAct<T>
    {
        var json = "";
        try
        {
            if (note.Length > MostBytes)
                throw TooLarge<T>();
            var signed = SignedNote.Parse(note);
            var lines = signed.Text.Split('\n');
            if (lines.Length != 3 || lines[0] != Header<T>())
                throw Invalid<T>($"its text must be the line '{Header<T>()}' and one line of JSON.", LaterVersion<T>(lines[0]));
            json = lines[1];
            var act = JsonSerializer.Deserialize(json, T.Json) ?? throw Invalid<T>("its JSON is null.");
            act.Check();
            // What is signed is exactly what is understood: no field in two spellings, none that takes its default from the version of this code.
            return Text(act) == signed.Text ? Bounded(act, signed) : throw Invalid<T>("its JSON is not in canonical form (RFC 8785), or lacks a field.");
        }
        catch (Exception e) when (e is FormatException or JsonException or NotSupportedException)
        {
            throw Invalid<T>(e is FormatException ? e.Message : JsonFault.Of(e), e is FormatException ? null : UnknownJson.In(json, T.Json));
        }
    }

    /// <summary>The note in an entry's body; null if it has none.</summary>
    public static string? NoteIn(LedgerEntry entry) =>
        entry.Body.ValueKind == JsonValueKind.Object && entry.Body.TryGetProperty("note", out var note) && note.ValueKind == JsonValueKind.String ? note.GetString() : null;

    /// <summary>The id of the act in a note, also of one that this release cannot read.</summary>
    public static string HashOf(SignedNote note) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(note.Text)));

    /// <exception cref="ActRefusedException">It is of another mesh.</exception>
    public static SignedAct<T> Of<T>(this SignedAct<T> act, MeshConfiguration configuration) where T : IAct<T> =>
        act.Act.Mesh == configuration.Mesh ? act : throw Invalid<T>($"it is for the mesh '{act.Act.Mesh}', not for '{configuration.Mesh}'.");

    internal static void CheckReason<T>(string? reason, bool isNeeded) where T : IAct<T> =>
        Require<T>(isNeeded ? reason is { Length: > 0 and <= 2000 } : reason is null or { Length: > 0 and <= 2000 }, "the reason must have 1 to 2000 characters.");

    internal static void CheckNonce<T>(string nonce) where T : IAct<T> => Require<T>(IsNonce(nonce), "the nonce must be 16 to 64 lowercase hex digits.");

    internal static void CheckHash<T>(string hash) where T : IAct<T> => Require<T>(IsHash(hash), "a hash must be 64 lowercase hex digits.");

    internal static void CheckTime<T>(long time) where T : IAct<T> => Require<T>(time is > 0 and <= MostSeconds, "a time must be in seconds since 1970.");

    /// <exception cref="ActRefusedException">Its time is later than <paramref name="now"/> by more than clocks differ, in seconds.</exception>
    internal static void CheckNotAhead<T>(long time, double now) where T : IAct<T> =>
        Require<T>(time <= now + MostSkewSeconds, $"its time is ahead of the ledger's by more than {MostSkewSeconds} s.");

    internal static void Require<T>(bool holds, string otherwise) where T : IAct<T>
    {
        if (!holds)
            throw Invalid<T>(otherwise);
    }

    internal static bool IsNonce(string text) => text.Length is >= 16 and <= 64 && IsHex(text);

    public static bool IsHash(string text) => text.Length == 64 && IsHex(text);

    private static bool IsHex(string text) => text.All(c => c is >= '0' and <= '9' or >= 'a' and <= 'f');

    private static string Header<T>() where T : IAct<T> => $"mesh-{T.Kind}/v1";

    private static string? LaterVersion<T>(string header) where T : IAct<T> =>
        header.Split("/v") is [var kind, var number] && kind == $"mesh-{T.Kind}" && int.TryParse(number, out var version) && version > 1 ? $"version {version} of {kind}" : null;

    private static string Text<T>(T act) where T : IAct<T> => $"{Header<T>()}\n{CanonicalJson.Of(JsonSerializer.SerializeToElement(act, T.Json))}\n";

    private static SignedAct<T> Bounded<T>(T act, SignedNote note) where T : IAct<T> => Encoding.UTF8.GetByteCount(note.ToString()) <= MostBytes
        ? new(act, note, HashOf(note))
        : throw TooLarge<T>();

    private static ActRefusedException TooLarge<T>() where T : IAct<T> => new(ActCode.TooLarge, $"The {T.Kind} is too large. The limit is {MostBytes} bytes.");

    private static ActRefusedException Invalid<T>(string why, string? unknown = null) where T : IAct<T> =>
        new(ActCode.Invalid, $"Invalid {T.Kind}: {why}{(unknown is null ? "" : " If a newer release made it, upgrade the program that reads it.")}") { Unknown = unknown };
}
