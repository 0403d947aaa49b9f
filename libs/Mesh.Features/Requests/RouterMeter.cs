using System.Diagnostics.Metrics;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Requests;

/// <summary>What the router tells a collector about completions.</summary>
public sealed class RouterMeter
{
    private const string Away = "Away";
    private static readonly InstrumentAdvice<double> Seconds = new() { HistogramBucketBoundaries = [0.05, 0.1, 0.25, 0.5, 1, 2, 4, 8, 16, 32, 64, 128, 256] };
    private readonly Counter<long> _promptTokens, _answerTokens, _backgroundTokens;
    private readonly Histogram<double> _seconds;
    private long _answers;

    public RouterMeter(IMeterFactory meters, ModelDirectory models, ExpertDirectory experts)
    {
        var meter = meters.Create("Mesh.Router");
        _promptTokens = meter.CreateCounter<long>("mesh.router.prompt_tokens", "{token}", "Prompt tokens.");
        _answerTokens = meter.CreateCounter<long>("mesh.router.completion_tokens", "{token}", "Completion tokens.");
        _backgroundTokens = meter.CreateCounter<long>("mesh.router.background_tokens", "{token}",
            "Prompt and completion tokens of background requests, which no other metric counts.");
        _seconds = meter.CreateHistogram("mesh.router.completion.duration", "s",
            "Duration of a completion, excluding time in the queue and time waiting for the client.", advice: Seconds);
        meter.CreateObservableGauge("mesh.router.running", () => models.Pools.Sum(p => p.Queue.Running), "{completion}", "Answers that are being generated.");
        meter.CreateObservableGauge("mesh.router.waiting", () => models.Pools.Sum(p => p.Queue.Waiting), "{completion}", "Answers waiting in the queue.");
        meter.CreateObservableGauge("mesh.router.background_waiting", () => models.Default.Queue.Background.Waiting, "{round}",
            "Background tokens and texts waiting for user requests to finish.");
        meter.CreateObservableGauge("mesh.router.experts", () => Count(Listed().GroupBy(e => experts.ExpertOf(e.Id), (_, replicas) => replicas.MinBy(Rank)!)), "{expert}",
            "Experts by the state of their most available replica.");
        meter.CreateObservableGauge("mesh.router.replicas", () => Count(Listed()), "{replica}", "Replicas by state.");

        IEnumerable<ExpertStatus> Listed() => experts.List().Where(expert => !experts.IsOnTrial(expert.Id));
    }

    /// <summary>How many have ended, background ones too.</summary>
    public long Answers => Interlocked.Read(ref _answers);

    public void OnCompletion(int promptTokens, int answerTokens, TimeSpan elapsed)
    {
        Interlocked.Increment(ref _answers);
        _promptTokens.Add(promptTokens);
        _answerTokens.Add(answerTokens);
        _seconds.Record(elapsed.TotalSeconds);
    }

    public void OnBackground(int tokens)
    {
        Interlocked.Increment(ref _answers);
        _backgroundTokens.Add(tokens);
    }

    private static int Rank(ExpertStatus replica) => replica.IsAway ? 4 : replica.State switch
    {
        ExpertState.Ready => 0,
        ExpertState.Loading => 1,
        ExpertState.Unloaded => 2,
        _ => 3,
    };

    private static IEnumerable<Measurement<int>> Count(IEnumerable<ExpertStatus> known)
    {
        var counts = known.CountBy(e => e.IsAway ? Away : e.State.ToString()).ToDictionary();
        return Enum.GetNames<ExpertState>().Append(Away)
            .Select(state => new Measurement<int>(counts.GetValueOrDefault(state), new KeyValuePair<string, object?>("state", state.ToLowerInvariant())));
    }
}
