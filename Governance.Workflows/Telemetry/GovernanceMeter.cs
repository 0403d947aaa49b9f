using System.Diagnostics.Metrics;
using Mesh.Governance.State;

namespace Governance.Workflows.Telemetry;

/// <summary>What governance counts.</summary>
internal sealed class GovernanceMeter
{
    private static readonly Meter Meter = new("Mesh.Governance");
    private readonly Histogram<double> _commit = Meter.CreateHistogram<double>("mesh.governance.commit", "s", "From an append to its commit by a majority of witnesses.");
    private readonly Histogram<double> _quorum = Meter.CreateHistogram<double>("mesh.governance.quorum", "s", "One round of asking the witnesses.");
    private readonly Counter<long> _lost = Meter.CreateCounter<long>("mesh.governance.quorum_missed", "{round}", "Rounds without a majority.");
    private readonly Counter<long> _stuck = Meter.CreateCounter<long>("mesh.governance.workflows_stuck", "{workflow}", "Workflows that stalled.");

    private readonly Counter<long> _refused = Meter.CreateCounter<long>("mesh.governance.votes_refused", "{vote}", "Votes that did not count, by the reason.");

    private readonly Gauge<int> _witnesses =
        Meter.CreateGauge<int>("mesh.governance.witnesses", "{witness}", "Witnesses that were signing or silent in the last round.");

    public void OnCommitted(TimeSpan elapsed) => _commit.Record(elapsed.TotalSeconds);

    public void OnRound(TimeSpan elapsed, bool isQuorum)
    {
        _quorum.Record(elapsed.TotalSeconds);
        if (!isQuorum)
            _lost.Add(1);
    }

    public void OnCosigned(int signers, int witnesses)
    {
        _witnesses.Record(signers, new KeyValuePair<string, object?>("state", "signing"));
        _witnesses.Record(witnesses - signers, new KeyValuePair<string, object?>("state", "silent"));
    }

    public void OnVoteRefused(string code) => _refused.Add(1, new KeyValuePair<string, object?>("code", code));

    /// <summary>What the ledger has is read there whenever somebody collects: a restart forgets nothing of it.</summary>
    public void OnOpened(Func<GovernanceState> state) =>
        Meter.CreateObservableGauge("mesh.governance.rulings", () => Count(state().Rulings), "{ruling}", "People's rulings on disputes, by expert and verdict.");

    public void OnStuck(string workflow) => _stuck.Add(1, new KeyValuePair<string, object?>("workflow", workflow));

    private static IEnumerable<Measurement<int>> Count(IEnumerable<RecordedRuling> rulings) => rulings.CountBy(r => (r.Act.Expert, r.Act.Verdict))
        .Select(c => new Measurement<int>(c.Value, new("expert", c.Key.Expert.Value), new("verdict", c.Key.Verdict.ToString().ToLowerInvariant())));
}
