using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Checks;

/// <summary>Which changes are tried on the checks, and when.</summary>
public static class CheckRules
{
    /// <summary>
    /// Whether an operation of this kind may change who answers, or how. What protects or undoes never waits: a quarantine, a removal,
    /// phase 0, the end of a trial.
    /// </summary>
    public static bool Covers(Operation operation) =>
        operation is SetVoters or SetEnsemble or SetGate or SetPhase(not 0) or AdmitExpert or ReleaseExpert or TuneModels;

    public static bool AreNeeded(Change change) => Covers(change.Operation) && (change.Operation is not TuneModels || Reloaded(change).Any());

    /// <summary>Nothing untrusted is loaded before people have agreed.</summary>
    public static bool WaitForVote(Proposal proposal) => proposal.Operation is AdmitExpert or ReleaseExpert || proposal.Label?.IsTainted() == true;

    /// <summary>The new tunings with which a model is loaded differently. Where and how long it runs changes no answer.</summary>
    public static IEnumerable<ModelTuning> Reloaded(Change change) => ((change.Operation as TuneModels)?.Models ?? [])
        .Select(named => TuningChanges.Of(change.After, named.Expert))
        .Where(tuning => !ModelTuning.LoadAlike(tuning, TuningChanges.Of(change.Before, tuning.Expert)));
}
