using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Acts;

namespace Mesh.Governance.Configurations;

/// <summary>What people decided about voters, models, memories and answering alone. It holds for all sessions, without a canary.</summary>
public sealed record VotedSettings
{
    public const int MaxTunings = 256, MaxEnsembles = 64, MaxEnsembleName = 256, MaxSharedMemories = 256;

    /// <summary>The only members of the default ensemble; empty: the routers choose them.</summary>
    [JsonRequired]
    public IReadOnlyList<ExpertId> Voters { get; init; } = [];

    /// <summary>The experts that stay in named ensembles, by the ensemble's name.</summary>
    [JsonRequired]
    public IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> EnsembleVoters { get; init; } = new Dictionary<string, IReadOnlyList<ExpertId>>();

    /// <summary>At most one for each expert.</summary>
    [JsonRequired]
    public IReadOnlyList<ModelTuning> Tunings { get; init; } = [];

    /// <summary>The hashes of the memories that every caller gets.</summary>
    [JsonRequired]
    public IReadOnlyList<string> SharedMemories { get; init; } = [];

    /// <summary>Whether own machines may answer without the home; null: there was no vote.</summary>
    public bool? Alone { get; init; }

    internal bool HasHoles => Tunings.Contains(null) || SharedMemories.Contains(null) || EnsembleVoters.Values.Contains(null);

    public bool Equals(VotedSettings? other) => other is not null && Alone == other.Alone
        && Voters.SequenceEqual(other.Voters) && Tunings.SequenceEqual(other.Tunings) && SharedMemories.SequenceEqual(other.SharedMemories)
        && EnsembleVoters.Count == other.EnsembleVoters.Count
        && EnsembleVoters.All(e => other.EnsembleVoters.TryGetValue(e.Key, out var voters) && voters.SequenceEqual(e.Value));

    public override int GetHashCode() => HashCode.Combine(Voters.Count, Tunings.Count, SharedMemories.Count, Alone);

    /// <summary>Sorted and without empty ones, so that the same decisions give the same bytes.</summary>
    internal VotedSettings WithModels(IEnumerable<ModelTuning> tunings, IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> ensembles) => this with
    {
        Tunings = [.. tunings.Where(tuning => !tuning.IsEmpty).OrderBy(tuning => tuning.Expert.Value, StringComparer.Ordinal)],
        EnsembleVoters = ensembles.Where(e => e.Value.Count > 0).OrderBy(e => e.Key, StringComparer.Ordinal).ToDictionary(),
    };

    internal void Check(Faults faults)
    {
        faults.Unless(Tunings.Count <= MaxTunings, $"At most {MaxTunings} models can be tuned. Reset one with `mesh propose model NAME --auto`.");
        faults.Unless(Tunings.DistinctBy(tuning => tuning.Expert).Count() == Tunings.Count, "An expert has two tunings.");
        faults.AddRange(Tunings.Select(FaultOf).OfType<string>());
        faults.Unless(EnsembleVoters.Count <= MaxEnsembles, $"At most {MaxEnsembles} named ensembles can have voters.");
        faults.AddRange(EnsembleVoters.Select(e => FaultOf(e.Key, e.Value)).Append(FaultOf(null, Voters)).OfType<string>());
        CheckMemories(faults, SharedMemories);
    }

    internal static void CheckMemories(Faults faults, IReadOnlyList<string> hashes)
    {
        faults.Unless(hashes.Count <= MaxSharedMemories, $"At most {MaxSharedMemories} memories can be shared. Unshare some first.");
        faults.Unless(hashes.All(SignedAct.IsHash), "A memory must be given as its hash, 64 lowercase hex digits.");
        faults.Unless(hashes.Distinct().Count() == hashes.Count, "A memory is named twice.");
    }

    /// <param name="ensemble">Null: the default one.</param>
    internal static string? FaultOf(string? ensemble, IReadOnlyList<ExpertId> voters) =>
        voters is not { Count: <= EnsembleOptions.MaxK } ? $"The voters must be a list of at most {EnsembleOptions.MaxK} experts."
        : voters.Distinct().Count() != voters.Count ? "An expert is named twice."
        : ensemble is { Length: 0 or > MaxEnsembleName } || ensemble?.Any(char.IsControl) == true
            ? $"An ensemble's name must have 1 to {MaxEnsembleName} printable characters."
        : ensemble == "mesh" ? "Name no ensemble to choose the voters of mesh."
        : null;

    internal static string? FaultOf(ModelTuning tuning) => tuning switch
    {
        { KeepAliveSeconds: < -1 or > ModelTuning.MaxKeepAliveSeconds } =>
            $"A keep-alive must be 0 to {ModelTuning.MaxKeepAliveSeconds} seconds, or -1 to keep the model until memory is short.",
        { ContextLength: < ModelTuning.MinContextLength or > ModelTuning.MaxContextLength } =>
            $"A context must have {ModelTuning.MinContextLength} to {ModelTuning.MaxContextLength} tokens.",
        { CacheType: not (null or "f16" or "q8_0") } => "A cache type must be f16 or q8_0.",
        { Machines: { } names } when names.Count is 0 or > ModelTuning.MaxMachines || names.Distinct().Count() != names.Count =>
            $"Name 1 to {ModelTuning.MaxMachines} machines, each of them once.",
        { Machines: { } names } when names.Any(name => name is null || !ConfigurationCheck.IsName(name)) =>
            $"A machine's name must be {ConfigurationCheck.NameRule}",
        _ => null,
    };
}
