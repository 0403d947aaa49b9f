using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Causes;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Statistics;

namespace Mesh.Diagnosis;

/// <summary>Replays the records with each candidate of a cause. It gives an idle machine to one cause only.</summary>
/// <param name="within">The only machines that a change may touch; null: all.</param>
internal sealed class CureSearch(IReadOnlyList<Job> jobs, MeshLayout layout, IReadOnlySet<string>? within, CancellationToken cancellationToken)
{
    private const int MinReplayed = 4, MaxReplayed = 400, MaxMachines = 16;

    /// <summary>Of the time of all requests on the machines concerned.</summary>
    private const double MinGain = 0.1;

    /// <summary>A milder change is preferred if it saves this share of what the best one does.</summary>
    private const double Enough = 0.8;

    private readonly HashSet<string> _taken = within is null ? [] : [.. layout.Machines.Keys.Except(within)];

    /// <summary>Null: no candidate saves time beyond chance.</summary>
    public Cure? Find(Suspect suspect, List<Loss> losses)
    {
        var cures = suspect.Candidates(_taken).Select(candidate => new Cure(candidate.Text) { Change = Try(candidate.Operation, losses) })
            .Where(cure => cure.Change is not null).ToList();
        var best = cures.Find(cure => Saved(cure) >= Enough * cures.Max(Saved));
        _taken.UnionWith(best?.Change!.Machines ?? []);
        return best;

        static double Saved(Cure cure) => cure.Change!.Replay.Requests * (cure.Change.Replay.Before - cure.Change.Replay.After);
    }

    private TriedChange? Try(Operation operation, List<Loss> losses)
    {
        var changed = layout.After(operation);
        var experts = losses.SelectMany(loss => loss.Record.Replicas).Select(work => work.Expert)
            .Union(layout.Models.Keys.Where(expert => !ReferenceEquals(layout.Models[expert], changed.Models[expert]))).ToList();
        var (now, then) = (MachinesOf(experts, layout), MachinesOf(experts, changed));
        var computers = now.Union(then).Select(layout.ComputerOf).ToHashSet();
        string[] machines = [.. layout.Machines.Keys.Where(name => computers.Contains(layout.ComputerOf(name))).Order(StringComparer.Ordinal)];
        if (machines.Length > MaxMachines || _taken.Overlaps(then.Except(now)) || within?.IsSupersetOf(machines) == false)
            return null;
        // The neighbours count too: a change must not make them wait instead.
        var near = layout.Models.Keys.Where(expert => MachinesOf([expert], layout).Overlaps(machines)).ToHashSet();
        var concerned = jobs.Where(job => job.Work > 0 && near.Overlaps(Replay.ExpertsOf(job, layout))).ToList();
        var first = Math.Min(concerned.Count - MaxReplayed, concerned.Count(job => job.Arrival <= losses[^1].Job.Arrival) - MaxReplayed / 2);
        var replayed = concerned.Skip(first).Take(MaxReplayed).ToList();
        if (replayed.Count < MinReplayed || Replay.Run(replayed, layout, cancellationToken) is not { } before
            || Replay.Run(replayed, changed, cancellationToken) is not { } after)
            return null;
        var gain = Paired.Of([.. before.Zip(after, (one, other) => one - other)]);
        return gain.Low > 0 && gain.Mean >= MinGain * before.Average()
            ? new(
                JsonSerializer.SerializeToElement(operation, GovernanceJson.Default.Operation), CommandOf(operation), machines,
                [.. replayed.Select(job => job.Record.Model).Distinct()],
                new(replayed.Count, before.Average(), after.Average(), gain.Low, gain.High))
            : null;
    }

    private static HashSet<string> MachinesOf(IEnumerable<string> experts, MeshLayout layout) =>
        [.. experts.SelectMany(layout.ReplicasOf).Select(replica => replica.Machine)];

    private static string CommandOf(Operation operation) => "mesh propose " + operation switch
    {
        SetReplicas set => $"replicas {set.Expert} {set.Replicas}",
        SetVoters set => $"voters {string.Join(' ', set.Experts)}{Option("ensemble", set.Ensemble)}",
        TuneModels([var first, ..] all) => $"model {string.Join(' ', all.Select(one => one.Expert))}{Option("keep-alive", first.KeepAliveSeconds)}"
            + Option("context", first.ContextLength) + Option("cache-type", first.CacheType)
            + string.Concat(first.Machines?.Select(machine => Option("on", machine)) ?? []),
        _ => throw new ArgumentException($"{operation.GetType().Name} is no cure.", nameof(operation)),
    } + " --reason 'requests wait less'";

    /// <summary>People paste the command into a shell.</summary>
    private static string Option(string name, object? value) => FormattableString.Invariant($"{value}") switch
    {
        "" => "",
        var text when text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or ':' or '/') => $" --{name}={text}",
        var text => $" --{name}='{text.Replace("'", "'\\''")}'",
    };
}
