using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>The operation on how experts run.</summary>
internal static class TuningChanges
{
    public static MeshConfiguration Apply(TuneModels operation, MeshConfiguration before)
    {
        var models = operation.Models;
        Change.Require(models is { Count: > 0 and <= TuneModels.MaxModels } && models.All(model => model?.Expert.Value.Length > 0),
            $"Name 1 to {TuneModels.MaxModels} models.");
        Change.Require(models.DistinctBy(model => model.Expert).Count() == models.Count, "An expert is named twice.");
        foreach (var model in models.Where(model => !model.IsEmpty))
            Check(model, before);
        return With(before, [.. models.Select(model => model.IsEmpty ? model : Over(model, Of(before, model.Expert)))]);
    }

    /// <summary>An empty one where nothing was voted.</summary>
    public static ModelTuning Of(MeshConfiguration configuration, ExpertId expert) =>
        configuration.Tunings.FirstOrDefault(tuning => tuning.Expert == expert) ?? new(expert);

    /// <summary>Each replaces all that was voted for its expert.</summary>
    public static MeshConfiguration With(MeshConfiguration before, params ModelTuning[] tunings) =>
        before.WithModels(tunings.UnionBy(before.Tunings, tuning => tuning.Expert), before.EnsembleVoters);

    /// <summary>What happens to the models, in words.</summary>
    public static string EffectOf(Change change, IEnumerable<ExpertId> experts)
    {
        var pairs = experts.Select(id => (Old: Of(change.Before, id), New: Of(change.After, id))).ToArray();
        var reloads = pairs.Any(p => !ModelTuning.LoadAlike(p.Old, p.New));
        var moves = pairs.Any(p => !(p.Old.Machines ?? []).SequenceEqual(p.New.Machines ?? []));
        return (reloads, moves) switch
        {
            (false, false) => "Nothing is reloaded.",
            (true, false) => "A loaded model is reloaded after its running answers.",
            _ => "Machines may have to fetch and load a model.",
        };
    }

    private static ModelTuning Over(ModelTuning named, ModelTuning old) => new(named.Expert)
    {
        KeepAliveSeconds = named.KeepAliveSeconds ?? old.KeepAliveSeconds,
        ContextLength = named.ContextLength ?? old.ContextLength,
        CacheType = named.CacheType ?? old.CacheType,
        Machines = named.Machines?.Order(StringComparer.Ordinal).ToArray() ?? old.Machines,
    };

    private static void Check(ModelTuning model, MeshConfiguration before)
    {
        Change.Require(!before.Routing.Experts.Removed.Contains(model.Expert), $"The expert '{model.Expert}' is removed. Admit it again first.");
        if (VotedSettings.FaultOf(model) is { } fault)
            throw new ActRefusedException(ActCode.Invalid, fault);
        foreach (var name in model.Machines ?? [])
            Change.Require(before.FindMachine(name) is not { Own: false }, $"'{name}' is untrusted. Name a worker or an own machine.");
    }
}
