using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.State;

internal static class EntryReading
{
    /// <exception cref="ActRefusedException">The entry's body is not of its type.</exception>
    public static T Read<T>(this LedgerEntry entry, JsonTypeInfo<T> type) where T : class
    {
        try
        {
            return entry.Body.Deserialize(type) ?? throw new JsonException("It is null.");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new ActRefusedException(ActCode.Invalid, $"The body of the '{entry.Type}' entry is invalid: {JsonFault.Of(e)}")
            {
                Unknown = UnknownJson.In(entry.Body.GetRawText(), type),
            };
        }
    }

    public static void RequireKnownFields(this LedgerEntry entry)
    {
        if (entry.HasUnknownFields)
            throw new ActRefusedException(ActCode.Invalid, "The entry has unknown fields.") { Unknown = "all fields of the entry" };
    }

    /// <summary>
    /// Whether it should hold a signed act, and nobody whom the mesh knows has signed one. That can be told of an entry that is not understood too.
    /// A refused vote may be forged: that is what its entry records.
    /// </summary>
    public static bool IsUnsigned(this LedgerEntry entry, GovernanceState state)
    {
        if (entry.Type is not (EntryTypes.Proposal or EntryTypes.Vote or EntryTypes.Withdrawal or EntryTypes.Halt or EntryTypes.Resume or EntryTypes.Self
            or EntryTypes.Audits or EntryTypes.Ruling or EntryTypes.Override or EntryTypes.Invitation or EntryTypes.Machine))
            return false;
        var known = state.Governed;
        var keys = known.Members.Select(m => m.Verifier).Concat(known.Nodes.Select(n => n.Verifier.As(KeyKind.Note)))
            .Concat((known.Fleets ?? []).SelectMany(f => f.Verifiers))
            .Concat((known.Machines ?? []).Select(m => m.Verifier)).Concat(state.Invitations.Values.Select(i => VerifierKey.Parse(i.Act.Key)));
        try
        {
            return !keys.Any(SignedNote.Parse(SignedAct.NoteIn(entry) ?? "").IsSignedBy);
        }
        catch (FormatException)
        {
            return true;
        }
    }

    public static void RequireId(this LedgerEntry entry, string id) => Require(entry.Id == id, ActCode.Invalid, $"The id of this entry must be '{id}', not '{entry.Id}'.");

    public static void Require(bool holds, string code, string otherwise)
    {
        if (!holds)
            throw new ActRefusedException(code, otherwise);
    }
}
