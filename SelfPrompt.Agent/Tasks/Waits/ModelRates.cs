using Mesh.Contracts.Records;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>How one model served before a change, as far as its records show. Times are seconds. Null: they do not show it.</summary>
/// <param name="Wait">For each request, where neither another request nor a load explains it.</param>
/// <param name="Read">For each token that was not cached.</param>
/// <param name="Write">For each token of an answer.</param>
public sealed record ModelRates(string Model, double Wait, double? Read, double? Write)
{
    /// <summary>A request that spent less of its time in the queue has found a free slot.</summary>
    private const double QueuedShare = 0.1;

    /// <summary><see cref="Read"/> without company, if requests that ran together shared the time equally.</summary>
    public double? ReadAlone { get; init; }

    /// <summary>The same for <see cref="Write"/>.</summary>
    public double? WriteAlone { get; init; }

    /// <summary>How many requests ran while others queued.</summary>
    public int? Slots { get; init; }

    /// <summary>What it took to load it again.</summary>
    public double Load { get; init; }

    /// <summary>The shortest pause after which its keep-alive had run out.</summary>
    public double? ExpiredAfter { get; init; }

    /// <summary>The models whose requests unloaded it.</summary>
    public IReadOnlyList<string>? EvictedBy { get; init; }

    internal static ModelRates[] Of(IReadOnlyList<RequestRecord> earlier)
    {
        var all = TimedRequest.Of(earlier);
        var shares = SharesOf(all);
        // The trial leaves first loads out. If they counted here, any change would seem to gain.
        return [.. all.Where(one => Baseline.IsAnswered(one.Record) && !one.WaitedFor(LoadReason.First) && !one.WaitedFor(LoadReason.NoWorker))
            .GroupBy(one => one.Record.Model)
            .Select(model => Of(model, all, shares))];
    }

    private static ModelRates Of(IGrouping<string, TimedRequest> model, TimedRequest[] all, Dictionary<TimedRequest, double> shares)
    {
        var own = Array.FindAll(all, one => one.Record.Model == model.Key);
        var (prompts, answers) = (model.Sum(one => one.Uncached), model.Sum(one => (double)one.Record.CompletionTokens));
        var waits = model.Where(one => !all.Any(other => other != one && other.Arrival <= one.Start && other.End > one.Arrival))
            .Select(one => one.Record.SlotSeconds + (one.WaitedForLoad ? 0 : one.Record.LoadSeconds));
        var loads = model.Where(one => one.WaitedForLoad).Select(one => one.Record.LoadSeconds).Order().ToList();
        return new(
            model.Key, waits.DefaultIfEmpty().Average(), Rate(model.Sum(one => one.Record.ReadSeconds), prompts),
            Rate(model.Sum(one => one.Record.WriteSeconds), answers))
        {
            ReadAlone = Rate(model.Sum(one => one.Record.ReadSeconds * shares[one]), prompts),
            WriteAlone = Rate(model.Sum(one => one.Record.WriteSeconds * shares[one]), answers),
            Slots = SlotsOf(own),
            Load = loads.Count > 0 ? loads[(loads.Count - 1) / 2] : 0,
            ExpiredAfter = model.Where(one => one.WaitedFor(LoadReason.Expired)).Min(one => PauseBefore(one, own)),
            EvictedBy = [.. model.SelectMany(one => one.Record.Replicas).Where(work => work.Load == LoadReason.Evicted)
                .Select(work => work.EvictedBy).Distinct().SelectMany(ModelsOf).Distinct().Except([model.Key])],
        };

        static double? Rate(double seconds, double tokens) => tokens > 0 ? seconds / tokens : null;

        IEnumerable<string> ModelsOf(string? expert) =>
            all.Where(one => expert is null || one.Record.Replicas.Any(work => work.Expert == expert)).Select(one => one.Record.Model);
    }

    /// <summary>A mean, because recorded times overlap a little where one request hands its slot to the next.</summary>
    private static int? SlotsOf(TimedRequest[] own)
    {
        var queued = Array.FindAll(own, one => one.Record.SlotSeconds > QueuedShare * one.Record.Seconds);
        var running = queued.Sum(one => own.Sum(other =>
            Math.Max(0, Math.Min(other.End, one.Start) - Math.Max(other.Start, one.Start - one.Record.SlotSeconds))));
        return queued.Length > 0 && (int)Math.Round(running / queued.Sum(one => one.Record.SlotSeconds)) is > 0 and var slots ? slots : null;
    }

    /// <summary>Null where the model was not idle, or the last client had chosen the keep-alive itself.</summary>
    private static double? PauseBefore(TimedRequest request, TimedRequest[] own) =>
        own.TakeWhile(other => other != request).MaxBy(other => other.End) is { Record.KeepAliveSeconds: null } last && last.End <= request.Arrival
            ? request.Arrival - last.End : null;

    /// <summary>The part of its running time that each request had for itself, if all that ran at once shared it equally.</summary>
    private static Dictionary<TimedRequest, double> SharesOf(TimedRequest[] all)
    {
        var (served, running, now, sum) = (new Dictionary<double, double>(), 0, 0.0, 0.0);
        foreach (var (at, step) in all.Select(one => (one.Start, 1)).Concat(all.Select(one => (one.End, -1))).Order())
        {
            served[at] = sum += running > 0 ? (at - now) / running : 0;
            (now, running) = (at, running + step);
        }
        return all.ToDictionary(one => one, one => one.End > one.Start ? (served[one.End] - served[one.Start]) / (one.End - one.Start) : 1);
    }
}
