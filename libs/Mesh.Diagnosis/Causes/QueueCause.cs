using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>Requests that wait for each other: for a slot, for a budget, or in the batches of a crowded replica.</summary>
internal static class QueueCause
{
    /// <summary>Two answers at once cost each a third of its time. That is what batches are for.</summary>
    private const double CrowdShare = 0.4;

    /// <summary>A request that lost less of its time did not queue.</summary>
    private const double WaitShare = 0.1;

    /// <summary>A machine that worked for less of the waiting time was idle.</summary>
    private const double MaxBusyShare = 0.2;

    private const int MaxModels = 32, MaxAdded = 4;

    /// <param name="isOfOneRequest">Then a crowd is named even if no machine could have helped.</param>
    public static IEnumerable<Suspect> Find(IReadOnlyList<Job> jobs, MeshLayout layout, bool isOfOneRequest) => jobs
        .Select(job => new Loss(job, job.Record.SlotSeconds + job.CrowdedSeconds))
        .Where(loss => loss.Seconds > WaitShare * loss.Record.Seconds)
        .GroupBy(loss => loss.Record.Model).OrderByDescending(model => model.Sum(loss => loss.Seconds)).Take(MaxModels)
        .Select(model => Of(model, jobs, layout, isOfOneRequest));

    public static Suspect Budgets(IReadOnlyList<Job> jobs) => new(
        CauseKind.Budget, "", jobs.Select(job => new Loss(job, job.Record.BudgetSeconds)),
        seen => $"{Count(seen.Count, "request")} waited because other requests of the same user had reserved the rest of that user's tokens per day.",
        "Send a lower max_tokens, which reserves less, or give the key more tokens: mesh api-keys limit NAME --tokens-per-day N");

    private static Suspect Of(IGrouping<string, Loss> waits, IReadOnlyList<Job> jobs, MeshLayout layout, bool isOfOneRequest)
    {
        var model = waits.SelectMany(loss => loss.Record.Replicas).Select(work => work.Expert).Distinct()
            .Select(layout.Models.GetValueOrDefault).OfType<LayoutModel>().MaxBy(one => one.Card.MemoryBytes);
        var busy = BusyComputers(waits, jobs, layout);
        var idle = model is null || model.Card.IsSplit
            ? [] : Tunings.Targets(layout, model).Where(one => !busy.Contains(one.Memory.Machine)).ToList();
        var unused = (model?.Replicas ?? []).Select(replica => replica.Machine).Where(name => !busy.Contains(layout.ComputerOf(name)));
        var names = idle.Select(machine => machine.Name).Concat(unused).Select(Quoted).ToList();
        var beside = names.Count == 0 ? "" : $", while {Listed(names)} {(names.Count == 1 ? "is" : "are")} idle";
        var losses = idle.Count > 0 || isOfOneRequest ? waits : waits.Select(loss => loss with { Seconds = loss.Record.SlotSeconds });
        var advice = !layout.Limits.ConcurrentGrows && waits.Sum(loss => loss.Record.SlotSeconds - loss.Job.CrowdedSeconds) > 0
            ? $"Mesh__Router__MaxConcurrent allows only {Count(layout.Limits.MaxConcurrent, "request")} at once, whatever the replicas. Raise or remove it."
            : idle.Count > 0 ? $"Run a replica on {Quoted(idle[0].Name)}, if that machine is fast enough."
            : "Join another machine for a replica, or send fewer requests at once.";
        // Requests that share a batch lose time too, but their records show no queue.
        string Describe(List<Loss> seen) => seen.Sum(loss => loss.Record.SlotSeconds) * 2 < seen.Sum(loss => loss.Seconds)
            ? $"Requests for {Quoted(waits.Key)} slow each other down{beside}. {Count(seen.Count, "request")} ran beside others."
            : $"Requests for {Quoted(waits.Key)} queue up{beside}. {Count(seen.Count, "request")} waited for others.";
        return new(CauseKind.Queue, waits.Key, losses, Describe, advice)
        {
            UsualShare = idle.Count > 0 ? CrowdShare : WaitShare,
            Candidates = taken => model is { IsMovable: true } ? Replicas(layout, model, idle.FindAll(one => !taken.Contains(one.Name))) : [],
        };
    }

    private static IEnumerable<Candidate> Replicas(MeshLayout layout, LayoutModel model, List<LayoutMachine> idle)
    {
        var now = model.Replicas.Select(replica => layout.Machines[replica.Machine]).ToList();
        for (var count = 1; count <= Math.Min(idle.Count, MaxAdded); count *= 2)
        {
            var (added, replicas) = (idle[..count].ConvertAll(machine => machine.Name), now.Count(machine => machine.Worker is not null) + count);
            // Workers come and go under new names, so a number serves them better than a list.
            if (!model.IsPlaced && idle[..count].TrueForAll(machine => machine.Worker is not null) && replicas <= ExpertSpec.MaxReplicas)
                yield return new(new SetReplicas(model.Spec.Id, replicas), $"Run {Count(replicas, "replica")} of {Quoted(model.Name)}.");
            if (now.TrueForAll(machine => machine.TakesModels))
                yield return Tunings.Place(
                    model, [.. now.Select(machine => machine.Name), .. added],
                    $"Run a replica of {Quoted(model.Name)} on {Listed(added.Select(Quoted))}.");
        }
    }

    private static HashSet<string> BusyComputers(IEnumerable<Loss> waits, IReadOnlyList<Job> jobs, MeshLayout layout)
    {
        var (starts, ends) = (new List<double>(), new List<double>());
        foreach (var (job, _) in waits)
            if (ends.Count > 0 && job.Arrival <= ends[^1])
                ends[^1] = Math.Max(ends[^1], job.End);
            else
            {
                starts.Add(job.Arrival);
                ends.Add(job.End);
            }
        var limit = MaxBusyShare * (ends.Sum() - starts.Sum());
        var work =
            from job in jobs
            let seconds = Overlap(job)
            where seconds > 0
            from replica in job.Record.Replicas
            from machine in replica.Stages?.Select(stage => stage.Machine) ?? [replica.Machine]
            group seconds by layout.ComputerOf(machine);
        return [.. work.Where(computer => computer.Sum() > limit).Select(computer => computer.Key)];

        double Overlap(Job job)
        {
            var (sum, found) = (0.0, ends.BinarySearch(job.Start));
            for (var i = found < 0 ? ~found : found; i < starts.Count && starts[i] < job.End; i++)
                sum += Math.Min(ends[i], job.End) - Math.Max(starts[i], job.Start);
            return sum;
        }
    }
}
