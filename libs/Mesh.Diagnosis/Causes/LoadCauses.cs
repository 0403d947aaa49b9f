using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>Models that are loaded again and again.</summary>
internal static class LoadCauses
{
    private const int MaxMoved = 3, BudgetStep = 100_000_000;
    private static readonly (int Seconds, string Words)[] KeepAlives =
        [(1800, "for 30 minutes"), (4 * 3600, "for 4 hours"), (-1, "until another model needs the room")];

    public static IEnumerable<Suspect> Evictions(IReadOnlyList<Job> jobs, MeshLayout layout) =>
        from loss in LossesOf(jobs, LoadReason.Evicted)
        group loss by layout.ComputerOf(WorkOf(loss, LoadReason.Evicted).Machine) into computer
        select Eviction(computer, jobs, layout);

    public static IEnumerable<Suspect> Expiries(IReadOnlyList<Job> jobs, MeshLayout layout) =>
        from loss in LossesOf(jobs, LoadReason.Expired)
        group loss by WorkOf(loss, LoadReason.Expired).Expert into expert
        let name = layout.Model(expert.Key)
        let isOfClient = jobs.Any(job => job.Record.KeepAliveSeconds >= 0 && job.Record.Replicas.Any(work => work.Expert == expert.Key))
        select new Suspect(
            CauseKind.KeepAlive, expert.Key, expert,
            losses => $"{name} is unloaded between requests, because its keep-alive runs out. {Count(losses.Count, "request")} waited for a load.",
            isOfClient ? "A client sends its own keep_alive. Raise it there, or leave it out." : $"Give {name} a longer keep_alive.")
        {
            Candidates = _ => layout.Models.GetValueOrDefault(expert.Key) is not { TakesTuning: true } model ? [] : KeepAlives.Select(time =>
                new Candidate(new TuneModels([new(model.Spec.Id) { KeepAliveSeconds = time.Seconds }]), $"Keep {name} loaded {time.Words}.")),
        };

    private static IEnumerable<Loss> LossesOf(IReadOnlyList<Job> jobs, LoadReason reason) => jobs
        .Where(job => job.Record.Replicas.Any(work => work.Load == reason))
        .Select(job => new Loss(job, job.Record.LoadSeconds + job.RereadSeconds(MissReason.Unloaded)));

    private static ReplicaWork WorkOf(Loss loss, LoadReason reason) => loss.Record.Replicas.First(work => work.Load == reason);

    private static IEnumerable<string> Rivals(IEnumerable<Loss> losses) => losses.Select(loss => WorkOf(loss, LoadReason.Evicted))
        .SelectMany(work => new[] { work.Expert, work.EvictedBy }).OfType<string>()
        .CountBy(expert => expert).OrderByDescending(count => count.Value).ThenBy(count => count.Key, StringComparer.Ordinal)
        .Select(count => count.Key);

    private static Suspect Eviction(IGrouping<string, Loss> computer, IReadOnlyList<Job> jobs, MeshLayout layout)
    {
        var first = WorkOf(computer.First(), LoadReason.Evicted);
        var models = Rivals(computer).Select(layout.Models.GetValueOrDefault).OfType<LayoutModel>().ToList();
        var advice = AdviceFor(models.Sum(model => BytesOf(model, jobs)), layout.Machines.GetValueOrDefault(first.Machine));
        return new(CauseKind.Eviction, computer.Key, computer, Describe, advice)
        {
            Candidates = taken => models.Take(MaxMoved).OrderBy(model => model.Card.MemoryBytes)
                .SelectMany(model => Tunings.Moves(layout, model, computer.Key, taken)).Concat(Tunings.SmallCaches(models.Take(MaxMoved))),
        };

        string Describe(List<Loss> losses) =>
            $"{Listed(Rivals(losses).Select(layout.Model))} {(Rivals(losses).Skip(1).Any() ? "evict each other" : "is evicted")} on {Machine(first)}. "
            + $"{Count(losses.Count, "request")} waited for a load.";
    }

    /// <summary>With the cache of its longest conversation.</summary>
    private static long BytesOf(LayoutModel model, IReadOnlyList<Job> jobs) => model.Card.MemoryBytes + model.Card.BytesPerToken * jobs
        .Where(job => job.Record.Replicas.Any(work => work.Expert == model.Spec.Id.Value))
        .Select(job => Math.Min(job.Tokens, model.Card.ContextLength) - model.Card.ReservedTokens).Append(0).Max();

    private static string AdviceFor(long bytes, LayoutMachine? machine)
    {
        const string Otherwise = "Use one model for these tasks, take a smaller quantization, or join another machine.";
        if (machine is null || bytes <= machine.Memory.BudgetBytes)
            return machine is { Memory.GpuBytes: > 0 } ? $"They do not fit its GPU together. {Otherwise}" : Otherwise;
        // With a tenth more, so that conversations can grow.
        var budget = (bytes * 11 / 10 / BudgetStep + 1) * BudgetStep;
        return $"They need {Size(bytes)} together, and the memory budget is {Size(machine.Memory.BudgetBytes)}. "
            + (budget < 0.9 * machine.Computer?.MemoryBytes ? $"Its RAM allows more: raise Mesh__Worker__MemoryBudget to {budget}." : Otherwise);
    }
}
