using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>
/// Versions of the configuration. An entry has no freedom: its configuration is the one that follows from the newest version and what was decided, or it is refused.
/// </summary>
internal static class ConfigurationEntries
{
    /// <summary>Changes that a halt takes back.</summary>
    private const int Undone = 3;

    public static GovernanceState Begin(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.GenesisBody);
        entry.RequireId(EntryIds.Genesis);
        Require(state.Size == 0, ActCode.Conflict, "This ledger already has a genesis.");
        var faults = ConfigurationCheck.Faults(body.Configuration).ToList();
        if (body.Configuration.Version != 1 || body.Configuration.Canary is not null)
            faults.Add("A genesis must have version 1 and no canary.");
        if (!IsLogKey(body.Log, body.Configuration.Mesh))
            faults.Add($"The log's key must be named 'mesh/{body.Configuration.Mesh}'.");
        Require(faults.Count == 0, ActCode.Invalid, string.Join(' ', faults));
        return (state with { Log = body.Log }).Governing(body.Configuration.With(MachineRoster.Of(body.Configuration.Machines)), entry.Time);
    }

    public static GovernanceState Configure(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.ConfigurationBody);
        if (body.Stage is Stage.Joined or Stage.Revoked)
            return MachineEntries.ChangeAsVersion(state, entry, body);
        var id = (body.Stage == Stage.HaltUndo ? (body.Halt, body.Proposal) : (body.Proposal, body.Halt)) is ({ } named, null)
            ? named : throw new ActRefusedException(ActCode.Invalid, "A version must name its proposal, or the halt if a halt caused it.");
        entry.RequireId(EntryIds.Configuration(body.Stage, id));
        var (before, after) = (state.Governed, Next(state, body.Stage, id, isReplay: body.Configuration.Voted is null));
        // Formats 3 and 4 repeated the machines in every version.
        RequireSame(body.Configuration, body.Configuration.Machines is null ? after.WithoutMachines() : after);

        state = state.Governing(after, entry.Time);
        if (body.Stage == Stage.HaltUndo)
            return AfterUndo(state, before, id);
        var proposal = state.Find(id);
        switch (body.Stage)
        {
            case Stage.Canary:
                return state.With(proposal with { Status = ProposalStatus.Deploying, Tried = entry.Time });
            case Stage.Undone:
                return state.With(proposal with { Status = ProposalStatus.Undone });
            default:
                if (proposal.Act.Operation is LiftDomain lift)
                    state = state with { Locked = state.Locked.Remove(lift.Domain) };
                if (proposal.Act.Operation is ReleaseExpert released)
                    state = state with { Breaches = state.Breaches.Remove(released.Expert.Value) };
                if (proposal.Act.Operation is EndTrial end)
                    state = state.WithUndone(end.Proposal, id, $"Its proposer ended the trial with {id[..12]}.");
                if (proposal.Act.Operation is Rollback rollback)
                    state = state.WithUndone(rollback.Proposal, id, $"Rolled back by {id[..8]}.");
                if (proposal.Act.Operation is Rollback { Original: QuarantineExpert quarantine, Restores: false })
                    state = state with { Breaches = state.Breaches.Remove(quarantine.Expert.Value) };
                var history = state.History.Add(new(id, proposal.Act.Operation, state.Size, entry.Time, before with { Canary = null }, after));
                return (state with { History = history.Count > GovernanceState.MostHistory ? history.RemoveAt(0) : history }).With(proposal with { Status = ProposalStatus.Promoted });
        }
    }

    /// <inheritdoc cref="GovernanceState.Next"/>
    public static MeshConfiguration Next(GovernanceState state, Stage stage, string id, bool isReplay)
    {
        var now = state.Governed;
        if (stage == Stage.HaltUndo)
            return AfterHalt(state, id);
        var proposal = state.Find(id);
        var operation = proposal.Act.Operation;
        var row = TierTable.Of(operation);
        var isTried = proposal.Status == ProposalStatus.Deploying && now.Canary?.Proposal == id;
        if (stage == Stage.Undone)
        {
            Require(isTried, ActCode.Conflict, "The proposal has no running canary.");
            return now with { Version = now.Version + 1, Canary = null };
        }
        state.RequireRunning();
        state.RequireWritable(operation);
        state.RequireOwnKey(operation);
        Require(Change.IsDeployable(operation), ActCode.Invalid, "This operation does not change the configuration.");
        if (proposal.Status is ProposalStatus.Approved or ProposalStatus.Deploying)
            RequireApproval(state, proposal);
        if (stage == Stage.Canary)
        {
            Require(row.HasCanary, ActCode.Invalid, "This operation does not use a canary.");
            Require(proposal.Status == ProposalStatus.Approved, ActCode.NotApproved, $"The proposal is {proposal.Status.ToString().ToLowerInvariant()}.");
            Require(now.Canary is null, ActCode.Conflict, $"The proposal {now.Canary?.Proposal} has a running canary; only one can run at a time.");
            return now with { Version = now.Version + 1, Canary = PoolChanges.CanaryOf(Change.Of(operation, now), id) };
        }
        Require(stage == Stage.Promoted || operation is LiftDomain, ActCode.Invalid, "Only a lift_domain operation can lift a domain's lock.");
        Require(isTried || (!TierTable.NeedsCanary(operation) && proposal.Status == ProposalStatus.Approved), ActCode.NotApproved,
            $"The proposal is {proposal.Status.ToString().ToLowerInvariant()}{(TierTable.NeedsCanary(operation) ? "; it must pass its canary first" : "")}.");
        if (operation is LiftDomain lift)
            Require(state.Locked.ContainsKey(lift.Domain), ActCode.Invalid, "That domain is no longer read-only.");
        return (isTried ? Change.Of(operation, now with { Canary = null }, isReplay) : state.ChangeOf(operation, isReplay)).After;
    }

    /// <summary>An approval holds as long as those who gave it: a key that was taken away, because somebody else may have it, may have voted too.</summary>
    private static void RequireApproval(GovernanceState state, ProposalState proposal)
    {
        var tally = state.Tally(proposal);
        Require(tally.Standing == Standing.Approved, ActCode.NotApproved,
            $"The approval is no longer valid: only {tally.Approved} of {tally.Needed} approvals are from current approvers with their current keys. Propose it again.");
    }

    /// <summary>
    /// A halt takes back what changed the answers. It leaves members and policy, or one member could bring a revoked key back by halting, and quarantines, which make the mesh safer.
    /// </summary>
    private static bool IsUndoable(Operation operation) => operation is Rollback back ? back.Restores && IsUndoable(back.Original)
        : TierTable.Of(operation).HasCanary || operation is ShareMemories or GrantTools or SetVoters or TuneModels;

    /// <inheritdoc cref="GovernanceState.UndoneByHalt"/>
    public static string[] Undoable(GovernanceState state, MeshConfiguration? running) =>
        [.. Last(state).Select(at => state.History[at].Proposal).Prepend(running?.Canary?.Proposal).OfType<string>()];

    /// <summary>
    /// The changes that are still in effect are a stack: each was made on top of the one before. Taken back newest first, a field that several of them changed ends as the oldest one found it,
    /// so it is enough to know what that one found. Quarantines and expulsions of since then stay.
    /// </summary>
    private static MeshConfiguration AfterHalt(GovernanceState state, string halt)
    {
        var now = state.Governed;
        Require(state.Halts.ContainsKey(halt), ActCode.NotFound, $"There is no active halt {halt}.");
        Require(state.IsUndoPending, ActCode.Conflict, "Nothing is left for this halt to undo.");
        var found = Last(state) is [.., var oldest] ? RollbackEntries.FoundBy(state, oldest) : null;
        var routing = found is not null ? LearningChanges.KeepExpelled(found.Routing, now.Routing) : now.Routing;
        var quarantined = routing.Experts.Quarantined.Union(now.Routing.Experts.Quarantined).ToArray();
        var pools = (found ?? now).Pools;
        // The form stays as it is, so that stored undos verify.
        if (found is not null)
            now = now.WithoutModels().WithVoters(found.Voters).WithModels(found.Tunings, found.EnsembleVoters);
        // What was unshared since then stays so.
        now = now.WithSharedMemories((now.SharedMemories ?? []).Except(Last(state).SelectMany(at => MemoryChanges.Added(state.History[at].Before, state.History[at].After))));
        if (Last(state).SelectMany(at => GrantChanges.Added(state.History[at].Before, state.History[at].After)).ToArray() is [_, ..] granted)
            now = ToolGrants.With(now, ToolGrants.In(now).Except(granted));
        now = now with { Version = now.Version + 1, Canary = null, Pools = pools, Routing = routing with { Experts = routing.Experts with { Quarantined = quarantined } } };
        return Last(state) is [.., var start] ? TrialEntries.KeepEnded(state, start, now) : now;
    }

    private static GovernanceState AfterUndo(GovernanceState state, MeshConfiguration before, string halt)
    {
        var (undone, proposals) = (Last(state), Undoable(state, before));
        state = state with { Undid = proposals, History = undone.Aggregate(state.History, (history, at) => history.SetItem(at, history[at] with { UndoneBy = halt })) };
        return proposals
            .Where(state.Proposals.ContainsKey).Aggregate(state, (s, hash) => s.With(s.Find(hash) with { Status = ProposalStatus.Undone, Reason = $"Undone by the halt {halt[..12]}." }));
    }

    /// <summary>Where in the history they are, newest first.</summary>
    private static int[] Last(GovernanceState state) =>
        [.. Enumerable.Range(0, state.History.Count).Reverse()
            .Where(at => state.History[at].UndoneBy is null && IsUndoable(state.History[at].Operation)).Take(Undone)];

    /// <summary>Versions follow from the newest one and from what was decided; an entry only repeats that.</summary>
    public static void RequireSame(MeshConfiguration given, MeshConfiguration after)
    {
        Require(given.Version == after.Version, ActCode.Conflict, $"The next version is {after.Version}, not {given.Version}.");
        Require(Json(given).AsSpan().SequenceEqual(Json(after)), ActCode.Conflict, "This configuration does not follow from the latest version and the decision.");
    }

    private static byte[] Json(MeshConfiguration configuration) => JsonSerializer.SerializeToUtf8Bytes(configuration, GovernanceJson.Default.MeshConfiguration);

    private static bool IsLogKey(string text, string mesh)
    {
        try
        {
            return VerifierKey.Parse(text) is { Kind: KeyKind.Note } key && key.Name == $"mesh/{mesh}";
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
