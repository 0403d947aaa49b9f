using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Governance.Operations;
using Mesh.Statistics;
using SelfPrompt.Agent.Findings;
using static System.FormattableString;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>A change that held in the replay, and what people's later requests are compared with.</summary>
public sealed record Trial(Remedy Remedy, Baseline Baseline)
{
    private const int MinRequests = 5, MaxRequests = 30;

    /// <summary>Of the promised gain. Steady times can differ by less than this beyond chance, without any change.</summary>
    private const double MinShare = 0.1;

    internal static readonly TimeSpan MaxDuration = TimeSpan.FromDays(7);

    internal Estimate Promise => Remedy.Finding.Promise!;

    internal int Needed => Math.Clamp(Promise.Samples, MinRequests, MaxRequests);

    internal string Replayed =>
        Invariant($"In a replay of {Promise.Samples} requests, one took {Promise.With:0.###} s instead of {Promise.Now:0.###} s ")
        + Invariant($"on average ({Promise.Low:0.###} to {Promise.High:0.###} s less).");

    internal string Reason =>
        $"{Remedy.Finding.Text} {Replayed} This is a trial: unless the next {Needed} requests are clearly faster, the agent undoes it without a vote.";

    /// <summary>Null while there are too few requests.</summary>
    /// <param name="later">Since the change took effect, oldest first.</param>
    /// <param name="isLast">The time is up, so it judges what there is.</param>
    internal Measurement? Judge(IReadOnlyList<RequestRecord> later, bool isLast)
    {
        var settled = Settled(later).Where(Baseline.IsAnswered).ToHashSet();
        var pairs = later.Zip(Baseline.SecondsOf(later)).Where(one => one.Second is not null && settled.Contains(one.First))
            .Select(one => (Before: one.Second!.Value, After: one.First.Seconds)).ToArray();
        var failures = later.Count(Baseline.IsFailure);
        var all = failures + later.Count(Baseline.IsAnswered);
        var failsMore = failures > Math.Ceiling((double)all * Baseline.Failures / Math.Max(1, Baseline.Requests));
        if (!isLast && pairs.Length + (failsMore ? failures : 0) < Needed)
            return null;
        var effect = pairs.Length < 2 ? null : Paired.Of([.. pairs.Select(pair => pair.Before - pair.After)])
            .Estimate(Remedy.Metric, Remedy.Unit, pairs.Average(pair => pair.Before), pairs.Average(pair => pair.After));
        var numbers = Invariant($"It promised to save {Promise.Gain:0.###} s per request. ") + (effect is null
            ? "Too few requests were answered to measure that."
            : Invariant($"{effect.Samples} later requests saved {effect.Gain:0.###} s each ({effect.Low:0.###} to {effect.High:0.###})."));
        if (failsMore)
            return new(effect, false,
                $"{numbers} {failures} of {all} requests were refused or failed, against {Baseline.Failures} of {Baseline.Requests} before.");
        var isKept = effect is { IsGain: true } && effect.Gain >= MinShare * Promise.Gain;
        return new(effect, isKept, $"{numbers} {(isKept ? "The change stays." : "There is no clear gain.")}");
    }

    /// <summary>Without what a change costs only once: each replica's first load, and the time until a new machine answers.</summary>
    private IEnumerable<RequestRecord> Settled(IReadOnlyList<RequestRecord> later)
    {
        var moving = Arrivals().ToList();
        var loaded = new Dictionary<(string Replica, string Machine), DateTimeOffset>();
        foreach (var request in later)
        {
            // Until then its neighbours wait as before, too.
            moving.RemoveAll(model => request.Replicas.Any(work => model.Expert == work.Expert && model.IsThere(work.Machine)));
            if (moving.Count > 0)
                continue;
            var counts = true;
            foreach (var work in request.Replicas)
            {
                var replica = (work.Replica, work.Machine);
                if (work.Load == LoadReason.First || !loaded.ContainsKey(replica))
                    loaded[replica] = work.Load is null ? DateTimeOffset.MinValue : request.At.AddSeconds(request.LoadSeconds);
                counts &= request.At > loaded[replica];
            }
            if (counts)
                yield return request;
        }
    }

    /// <summary>The experts that get other machines, and which machines show that this has happened.</summary>
    private IEnumerable<(string Expert, Func<string, bool> IsThere)> Arrivals()
    {
        // A replica that has moved between workers may have been on all of them already.
        if (Remedy.Finding.Operation is SetReplicas set && Earlier(set.Expert) is var known && known.Length < set.Replicas)
            yield return (set.Expert.Value, machine => !known.Contains(machine));
        foreach (var model in (Remedy.Finding.Operation as TuneModels)?.Models ?? [])
            if (model.Machines is { Count: > 0 } named)
                yield return (model.Expert.Value, (named.Except(Earlier(model.Expert)).ToList() is [_, ..] added ? added : named).Contains);

        string[] Earlier(ExpertId expert) => Baseline.Machines.GetValueOrDefault(expert.Value, []);
    }
}
