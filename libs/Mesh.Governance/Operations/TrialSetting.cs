using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>One value that a trial can change, and that can be put back alone.</summary>
/// <param name="Name">For people. No two have the same.</param>
/// <param name="Copy">Gives the first configuration the value that the second one has.</param>
internal sealed record TrialSetting(string Name, Func<MeshConfiguration, MeshConfiguration, MeshConfiguration> Copy)
{
    private static readonly (string Name, Func<ModelTuning, ModelTuning, ModelTuning> Copy)[] Tuned =
    [
        ("keep-alive", (to, source) => to with { KeepAliveSeconds = source.KeepAliveSeconds }),
        ("context", (to, source) => to with { ContextLength = source.ContextLength }),
        ("cache type", (to, source) => to with { CacheType = source.CacheType }),
        ("machines", (to, source) => to with { Machines = source.Machines }),
    ];

    /// <summary>Null for the voters of an ensemble.</summary>
    public ExpertId? Expert { get; init; }

    /// <summary>Those in which the two differ.</summary>
    public static IEnumerable<TrialSetting> Between(MeshConfiguration a, MeshConfiguration b)
    {
        foreach (var id in a.Tunings.Except(b.Tunings).Concat(b.Tunings.Except(a.Tunings)).Select(tuning => tuning.Expert).Distinct())
            foreach (var (name, copy) in Tuned)
                if (copy(TuningChanges.Of(a, id), TuningChanges.Of(b, id)) != TuningChanges.Of(a, id))
                    yield return new($"the {name} of {id}",
                        (to, source) => TuningChanges.With(to, copy(TuningChanges.Of(to, id), TuningChanges.Of(source, id))))
                    { Expert = id };
        foreach (var id in Counts(a).Except(Counts(b)).Concat(Counts(b).Except(Counts(a))).Select(count => count.Id).Distinct())
            yield return new($"the replicas of {id}", (to, source) => CopyCount(to, source, id)) { Expert = id };
        foreach (var name in a.EnsembleVoters.Keys.Union(b.EnsembleVoters.Keys).Append<string?>(null))
            if (!VoterChanges.Of(a, name).SequenceEqual(VoterChanges.Of(b, name)))
                yield return new($"the voters of {name ?? "mesh"}", (to, source) => VoterChanges.With(to, name, VoterChanges.Of(source, name)));
    }

    /// <summary>Changes in <paramref name="now"/> what differs between the other two.</summary>
    public static MeshConfiguration Repeat(MeshConfiguration now, MeshConfiguration before, MeshConfiguration after) =>
        Between(before, after).Aggregate(now, (configuration, setting) => setting.Copy(configuration, after));

    private static IReadOnlyList<ReplicaCount> Counts(MeshConfiguration configuration) => configuration.Routing.Experts.Replicas ?? [];

    private static MeshConfiguration CopyCount(MeshConfiguration to, MeshConfiguration source, ExpertId id)
    {
        var counts = Counts(to).Where(count => count.Id != id).Concat(Counts(source).Where(count => count.Id == id))
            .OrderBy(count => count.Id.Value, StringComparer.Ordinal).ToArray();
        return to with { Routing = to.Routing with { Experts = to.Routing.Experts with { Replicas = counts.Length == 0 ? null : counts } } };
    }
}
