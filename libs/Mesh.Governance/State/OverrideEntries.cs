using System.Collections.Immutable;
using Mesh.Governance.Acts;
using Mesh.Ledger.Entries;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>An override and what became of it.</summary>
/// <param name="Id">Of its entry.</param>
/// <param name="Index">Of its entry.</param>
/// <param name="Answer">SHA-256 of the id of the answer that it was used for; null: it was not used.</param>
public sealed record OverrideState(string Id, ValueOverride Act, long Index, string? Answer = null);

/// <summary>People answer for quarantined values with their names. A program that proposes changes has none of the roles that it takes.</summary>
internal static class OverrideEntries
{
    public static GovernanceState Allow(GovernanceState state, LedgerEntry entry)
    {
        var signed = SignedAct.Parse<ValueOverride>(entry.Read(GovernanceJson.Default.NoteBody).Note).Of(state.Governed);
        var act = signed.Act;
        entry.RequireId(EntryIds.Override(signed.Hash));
        var member = signed.SignedBy(act.Member, state.Governed);
        Require(HaltRules.MayResume(member), ActCode.WrongRole, $"'{member.Name}' may not allow a blocked text: that requires the role approver, oncall or admin.");
        SignedAct.CheckNotAhead<ValueOverride>(act.Created, entry.Time / 1000.0);
        Require(!state.Overrides.ContainsKey(entry.Id), ActCode.Conflict, "This override already exists.");
        var overrides = state.Overrides.Add(entry.Id, new(entry.Id, act, state.Size));
        return state with { Overrides = overrides.Count > GovernanceState.MostOverrides ? overrides.Remove(Oldest(overrides)) : overrides };
    }

    public static GovernanceState Use(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.OverrideUseBody);
        entry.RequireId(EntryIds.OverrideUsed(body.Override));
        Require(SignedAct.IsHash(body.Answer), ActCode.Invalid, "An answer must be given as the SHA-256 of its id, 64 lowercase hex digits.");
        var used = state.FindOverride(body.Override);
        Require(used.Answer is null, ActCode.Conflict, "This override was already used.");
        return state with { Overrides = state.Overrides.SetItem(used.Id, used with { Answer = body.Answer }) };
    }

    /// <summary>Of those that were used, as long as there are any.</summary>
    private static string Oldest(ImmutableDictionary<string, OverrideState> overrides) =>
        overrides.Values.OrderByDescending(o => o.Answer is not null).ThenBy(o => o.Index).First().Id;
}
