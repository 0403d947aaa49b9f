using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>Proposals about the members' pool. A new pool comes from a round alone; people vote on it, and may go back to one that was in force.</summary>
internal static class RoundEntries
{
    /// <summary>The node that may start a round and propose its pool: governance itself. Null: it takes a member.</summary>
    public static MeshNode? MayPropose(GovernanceState state, SignedAct<Proposal> signed) =>
        signed.Act.Operation is StartRound or SetPool { Round: not null } ? signed.SignedByNode(signed.Act.Proposer, NodeKind.Governance, state.Governed) : null;

    public static void Check(GovernanceState state, Operation operation, bool isOfGovernance)
    {
        switch (operation)
        {
            case StartRound:
                RequireNoneWaiting(state);
                break;
            case SetPool(_, { } round):
                Require(isOfGovernance, ActCode.WrongRole, "Only the governance service can propose a training round's shared model.");
                Require(state.Find(round) is { Act.Operation: StartRound, Status: ProposalStatus.Approved }, ActCode.Invalid, $"{round} is not a training round.");
                Require(state.PoolOf(round) is null, ActCode.Conflict, "This round's shared model was already proposed.");
                RequireNoneWaiting(state);
                break;
            case SetPool({ } hash, null):
                Require(state.History.Any(change => change.Before.Routing.Learning?.Pool == hash || change.After.Routing.Learning?.Pool == hash), ActCode.Invalid,
                    "This shared model was never in use. A new one must come from a training round.");
                break;
        }
    }

    /// <summary>Otherwise an older pool could be approved after a newer one.</summary>
    private static void RequireNoneWaiting(GovernanceState state)
    {
        var waiting = state.Unfinished.FirstOrDefault(hash => state.Proposals[hash].Act.Operation is SetPool);
        Require(waiting is null, ActCode.Conflict, $"The proposal {waiting} of a shared model is still pending. Approve or reject it first.");
    }
}
