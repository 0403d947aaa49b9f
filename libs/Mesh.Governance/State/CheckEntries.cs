using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>The members' sets of checks. No node has to obey them, so they make no version of the configuration, and a halt leaves them.</summary>
internal static class CheckEntries
{
    public const int MaxSets = 16, MaxName = 64;

    /// <exception cref="ActRefusedException">The operation cannot be applied to the sets of now.</exception>
    public static void RequirePossible(GovernanceState state, Operation operation) =>
        Require(FaultOf(state, operation) is null, ActCode.Invalid, FaultOf(state, operation)!);

    /// <summary>The state with a proposal that has just been approved. Another may have taken its room during the vote.</summary>
    /// <param name="time">Unix ms.</param>
    public static GovernanceState Approve(GovernanceState state, ProposalState proposal, long time) => proposal.Act.Operation switch
    {
        var operation when FaultOf(state, operation) is { } fault => state.With(proposal with { Status = ProposalStatus.Failed, Reason = fault }),
        AddChecks add => (state with { Checks = state.Checks.Add(new(add.Hash, add.Name, add.Questions, proposal.Act.Proposer, time / 1000)) })
            .With(proposal with { Status = ProposalStatus.Promoted }),
        RemoveChecks remove => (state with { Checks = state.Checks.RemoveAll(set => set.Hash == remove.Hash) })
            .With(proposal with { Status = ProposalStatus.Promoted }),
        _ => state.With(proposal),
    };

    private static string? FaultOf(GovernanceState state, Operation operation) => operation switch
    {
        AddChecks add when !SignedAct.IsHash(add.Hash) => "Checks must be given as their SHA-256, 64 lowercase hex digits.",
        AddChecks add when add.Name.Length is 0 or > MaxName || add.Name.Any(char.IsControl) =>
            $"The name of a set of checks must have 1 to {MaxName} printable characters.",
        AddChecks { Name: CheckScore.BuiltIn } => $"The name '{CheckScore.BuiltIn}' is taken. Choose another.",
        AddChecks add when state.Checks.Find(set => set.Hash == add.Hash) is { } same => $"The mesh already has these checks, as '{same.Name}'.",
        AddChecks when state.Checks.Count >= MaxSets => $"The mesh has {MaxSets} sets of checks, which is the limit. Remove one first.",
        AddChecks add when CheckFile.MaxQuestions - state.Checks.Sum(set => set.Questions) is var room && (add.Questions < 1 || add.Questions > room) =>
            $"A mesh can have {CheckFile.MaxQuestions} checks of its own. There is room for {room} more, and this set has {add.Questions}.",
        RemoveChecks remove when !state.Checks.Exists(set => set.Hash == remove.Hash) => "The mesh has no such set of checks.",
        _ => null,
    };
}
