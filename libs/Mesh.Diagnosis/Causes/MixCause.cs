using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;
using Mesh.Pools.Experts;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>An ensemble in which one model would have chosen the same tokens alone.</summary>
internal static class MixCause
{
    private const double MinAgreement = 0.97;
    private const int MinTokens = 100;

    public static IEnumerable<Suspect> Find(IReadOnlyList<Job> jobs, MeshLayout layout) => jobs
        .Where(job => job.Record.CompletionTokens > 0).GroupBy(job => job.Record.Model).Select(mix => Of(mix, layout)).OfType<Suspect>();

    private static Suspect? Of(IGrouping<string, Job> all, MeshLayout layout)
    {
        var mixed = all.Where(job => job.Record.Replicas.Any(work => work.AgreedTokens is not null)).ToList();
        var tokens = mixed.Sum(job => (long)Math.Max(job.Record.CompletionTokens, job.Record.Replicas.Max(work => work.Tokens)));
        var agreed = mixed.SelectMany(job => job.Record.Replicas).GroupBy(work => work.Expert)
            .ToDictionary(expert => expert.Key, expert => Math.Min(tokens, expert.Sum(work => (long)(work.AgreedTokens ?? 0))));
        var members = layout.Ensembles.GetValueOrDefault(all.Key) ?? [];
        var best = agreed.Where(expert => expert.Value >= MinAgreement * tokens).Select(expert => layout.Models.GetValueOrDefault(expert.Key))
            .OfType<LayoutModel>()
            .OrderByDescending(model => (members.Contains(model.Spec.Id.Value), model.Card.Parameters, agreed[model.Spec.Id.Value]))
            .ThenBy(model => model.Name, StringComparer.Ordinal).FirstOrDefault();
        if (tokens < MinTokens || best?.Spec.Id.Value is not { } leader)
            return null;
        var others = agreed.Keys.Where(expert => expert != leader).Order(StringComparer.Ordinal).ToList();
        if (others.TrueForAll(IsSpecialist))
            return null;
        var only = new SetVoters([best.Spec.Id]) { Ensemble = all.Key == ModelLookup.Mixture ? null : all.Key };
        return new(
            CauseKind.UselessMix, all.Key, mixed.Select(job => new Loss(job, SecondsBeside(leader, job, layout))),
            _ => $"The mix {Quoted(all.Key)} adds nothing. {Quoted(best.Name)} alone had the same first choice for "
                + $"{Number(Math.Floor(100.0 * agreed[leader] / tokens))} % of the tokens, which also waited for {Listed(others.Select(layout.Model))}.",
            $"Ask {Quoted(best.Name)} by its name. `mesh eval answers` compares both on your own questions.")
        {
            // Voters would also shut out the specialists.
            Candidates = _ => members.Count > 1 && members.Contains(leader) && !members.Except([leader]).Any(IsSpecialist)
                ? [new(only, $"Let {Quoted(best.Name)} answer alone for {Quoted(all.Key)}.")]
                : [],
        };

        bool IsSpecialist(string expert) => layout.Models.GetValueOrDefault(expert) is { IsSpecialist: true };
    }

    private static double SecondsBeside(string leader, Job job, MeshLayout layout)
    {
        var loads = job.Record.Replicas.DistinctBy(work => work.Expert).Select(work => Job.LoadOf(work, layout)).ToList();
        return loads.Find(load => load.Replica.Expert == leader) is { } own
            ? job.BusySeconds * (1 - own.Cost / new Computation(loads, 0).PaceAlone) : 0;
    }
}
