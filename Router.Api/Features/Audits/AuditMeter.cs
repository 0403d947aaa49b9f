using System.Diagnostics.Metrics;
using Mesh.Contracts.Experts;
using Mesh.Fieldprint.Audits;

namespace Router.Api.Features.Audits;

/// <summary>Signed heads and audits, by replica. Meter <c>Mesh.Router.Audits</c>.</summary>
internal sealed class AuditMeter : IDisposable
{
    /// <summary>Replicas that are counted under their own names. Later ones are counted together.</summary>
    private const int MostNames = 128;

    private readonly HashSet<ExpertId> _named = [];
    private readonly Meter _meter = new("Mesh.Router.Audits");
    private readonly Counter<long> _heads, _audits, _positions;

    public AuditMeter()
    {
        _heads = _meter.CreateCounter<long>("mesh.audit.heads", "{session}", "Sessions by worker signature: signed, unsigned (no governance), wrong or missing");
        _audits = _meter.CreateCounter<long>(
            "mesh.audits", "{session}",
            "Audited sessions by the expert's verdict (honest, undecided or breach), or by the reason they were skipped. 'finds' is what the audit can detect: "
            + "another model, or also another quantisation. For the latter, models of over 10 million parameters need limits from `mesh fieldprint calibrate`");
        _positions = _meter.CreateCounter<long>("mesh.audit.positions", "{position}", "Answers that were compared with the reference model");
    }

    public void OnHead(ExpertId expert, string result) => _heads.Add(1, TagOf(expert), new("result", result));

    /// <param name="limits">What was allowed; null: nothing was compared.</param>
    public void OnAudit(ExpertId expert, string result, int positions = 0, PrintLimits? limits = null)
    {
        var finds = limits is null ? "nothing" : limits.HidesCopies ? "another model" : "another quantisation";
        _audits.Add(1, TagOf(expert), new("result", result), new("finds", finds));
        _positions.Add(positions, TagOf(expert));
    }

    public void Dispose() => _meter.Dispose();

    private KeyValuePair<string, object?> TagOf(ExpertId expert)
    {
        lock (_named)
            return new("expert", _named.Contains(expert) || (_named.Count < MostNames && _named.Add(expert)) ? expert.Value : "(other)");
    }
}
