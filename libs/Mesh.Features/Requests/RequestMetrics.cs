using System.Diagnostics.Metrics;
using Mesh.Contracts.Records;

namespace Mesh.Features.Requests;

/// <summary>The records of users' requests as metrics, for the alerts and the dashboard in <c>deploy/helm/monitoring</c>.</summary>
public sealed class RequestMetrics
{
    /// <summary>Up to the minutes in which a fleet starts from zero.</summary>
    private static readonly InstrumentAdvice<double> Seconds =
        new() { HistogramBucketBoundaries = [0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600] };

    private static readonly RequestOutcome[] Outcomes = Enum.GetValues<RequestOutcome>();
    private readonly long[] _ended = new long[Outcomes.Length];
    private readonly Histogram<double> _wait, _firstToken;

    public RequestMetrics(IMeterFactory meters)
    {
        var meter = meters.Create("Mesh.Router");
        // Every outcome is there from the start. Prometheus sees no increase in the first sample of a series.
        meter.CreateObservableCounter("mesh.router.requests", () => Outcomes.Select(Measure), "{request}",
            "Requests for a known model that have ended, by outcome.");
        _wait = meter.CreateHistogram("mesh.router.wait", "s",
            "Time that a request waited for a worker, its model and a slot, by model.", advice: Seconds);
        _firstToken = meter.CreateHistogram("mesh.router.first_token", "s",
            "Time from a request's arrival to its first token, by model.", advice: Seconds);
    }

    public void OnEnd(RequestRecord record)
    {
        if (record.Background)
            return;
        Interlocked.Increment(ref _ended[(int)record.Outcome]);
        var (model, wait) = (new KeyValuePair<string, object?>("model", record.Model), record.LoadSeconds + record.QueueSeconds);
        _wait.Record(wait, model);
        if (record.CompletionTokens > 0)
            _firstToken.Record(wait + record.ReadSeconds, model);
    }

    private Measurement<long> Measure(RequestOutcome outcome) =>
        new(Interlocked.Read(ref _ended[(int)outcome]), new KeyValuePair<string, object?>("outcome", outcome.ToString().ToLowerInvariant()));
}
