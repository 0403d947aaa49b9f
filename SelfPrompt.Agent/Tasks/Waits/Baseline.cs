using Mesh.Contracts.Records;
using SelfPrompt.Agent.Client;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>What one model's requests took, in seconds. Null: they had no such tokens.</summary>
/// <param name="Wait">Loading and queueing, for each request.</param>
/// <param name="Read">For each token that was not cached.</param>
/// <param name="Write">For each token of an answer.</param>
public sealed record ModelRates(string Model, double Wait, double? Read, double? Write);

/// <summary>How requests fared before a change. Later traffic differs, so it is compared by rates.</summary>
/// <param name="Failures">Of <paramref name="Requests"/>, those that were refused or failed.</param>
public sealed record Baseline(IReadOnlyList<ModelRates> Rates, int Requests, int Failures)
{
    /// <summary>The machines that answered, by expert.</summary>
    public IReadOnlyDictionary<string, string[]> Machines { get; init; } = new Dictionary<string, string[]>();

    internal static Baseline Of(IReadOnlyList<RequestRecord> earlier)
    {
        // The trial leaves first loads out. If they counted here, any change would seem to gain.
        var rates = earlier.Where(r => IsAnswered(r) && r.Replicas.All(work => work.Load != LoadReason.First)).GroupBy(r => r.Model)
            .Select(model => new ModelRates(
                model.Key, model.Average(r => r.LoadSeconds + r.QueueSeconds), Rate(model.Sum(r => r.ReadSeconds), model.Sum(Uncached)),
                Rate(model.Sum(r => r.WriteSeconds), model.Sum(r => (double)r.CompletionTokens))));
        return new([.. rates], earlier.Count(r => IsAnswered(r) || IsFailure(r)), earlier.Count(IsFailure))
        {
            Machines = earlier.SelectMany(r => r.Replicas).GroupBy(work => work.Expert, work => work.Machine)
                .ToDictionary(expert => expert.Key, expert => expert.Distinct().ToArray()),
        };

        static double? Rate(double seconds, double tokens) => tokens > 0 ? seconds / tokens : null;
    }

    /// <summary>What a request would have taken before. Null for a model that had no requests then.</summary>
    internal double? SecondsOf(RequestRecord later) => Rates.FirstOrDefault(rates => rates.Model == later.Model) is { } own
        ? own.Wait + (own.Read * Uncached(later) ?? later.ReadSeconds) + (own.Write * later.CompletionTokens ?? later.WriteSeconds)
        : null;

    internal static bool IsAnswered(RequestRecord request) => request.Outcome is RequestOutcome.Finished or RequestOutcome.Length;

    internal static bool IsFailure(RequestRecord request) =>
        request is { Outcome: RequestOutcome.Refused or RequestOutcome.Failed, Error: not MeshClient.Halted };

    private static double Uncached(RequestRecord request) => Math.Max(0, request.PromptTokens - request.CachedTokens);
}
