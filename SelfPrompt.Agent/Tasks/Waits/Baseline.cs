using Mesh.Contracts.Records;
using SelfPrompt.Agent.Client;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>How requests fared before a change. Later traffic differs, so it is <see cref="OldLayoutReplay">replayed</see> with these rates.</summary>
/// <param name="Failures">Of <paramref name="Requests"/>, those that were refused or failed.</param>
public sealed record Baseline(IReadOnlyList<ModelRates> Rates, int Requests, int Failures)
{
    /// <summary>The machines that answered, by expert.</summary>
    public IReadOnlyDictionary<string, string[]> Machines { get; init; } = new Dictionary<string, string[]>();

    internal static Baseline Of(IReadOnlyList<RequestRecord> earlier)
    {
        return new(ModelRates.Of(earlier), earlier.Count(r => IsAnswered(r) || IsFailure(r)), earlier.Count(IsFailure))
        {
            Machines = earlier.SelectMany(r => r.Replicas).GroupBy(work => work.Expert, work => work.Machine)
                .ToDictionary(expert => expert.Key, expert => expert.Distinct().ToArray()),
        };
    }

    /// <summary>What each request would have taken before. Null for a model that had no requests then.</summary>
    /// <remarks>
    /// The records need not show how much requests slow each other down. So they are replayed at both extremes, and the faster replay counts.
    /// The two agree where the traffic is as before. Neither quieter nor busier traffic can pass for a gain.
    /// </remarks>
    internal double?[] SecondsOf(IReadOnlyList<RequestRecord> later) =>
        ((bool[])[false, true]).Select(sharesTime => OldLayoutReplay.Run(later, Rates, sharesTime)).MinBy(seconds => seconds.Sum())!;

    internal static bool IsAnswered(RequestRecord request) => request.Outcome is RequestOutcome.Finished or RequestOutcome.Length;

    internal static bool IsFailure(RequestRecord request) =>
        request is { Outcome: RequestOutcome.Refused or RequestOutcome.Failed, Error: not MeshClient.Halted };
}
