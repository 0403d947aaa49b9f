using Mesh.Governance.Acts;
using Mesh.Ledger.Entries;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <param name="Entry">The id of its entry.</param>
/// <param name="Time">Of its entry, unix ms.</param>
public sealed record RecordedRuling(string Entry, long Time, Ruling Act);

/// <summary>What people found in disputes about experts. They may say it while halted too: a record changes nothing.</summary>
internal static class RulingEntries
{
    public static GovernanceState Record(GovernanceState state, LedgerEntry entry)
    {
        var signed = SignedAct.Parse<Ruling>(entry.Read(GovernanceJson.Default.NoteBody).Note).Of(state.Governed);
        entry.RequireId(EntryIds.Ruling(signed.Hash));
        var member = signed.SignedBy(signed.Act.Member, state.Governed);
        Require(HaltRules.MayResume(member), ActCode.WrongRole, $"'{member.Name}' may not rule on a dispute: that requires a person with the role approver, oncall or admin.");
        Require(!state.Rulings.Exists(r => r.Entry == entry.Id), ActCode.Conflict, "This ruling already exists.");
        var rulings = state.Rulings.Add(new(entry.Id, entry.Time, signed.Act));
        return state with { Rulings = rulings.Count > GovernanceState.MostRulings ? rulings.RemoveAt(0) : rulings };
    }
}
