using System.Diagnostics.Metrics;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Fieldprint.Audits;

namespace Mesh.Features.Audits;

/// <summary>Signed heads and audits, by replica. Meter <c>Mesh.Router.Audits</c>.</summary>
public sealed class AuditMeter : IDisposable
{
    private readonly ExpertTags _tags = new();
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

    public void OnHead(ExpertId expert, string result) => _heads.Add(1, _tags.Of(expert), new("result", result));

    /// <param name="limits">What was allowed; null: nothing was compared.</param>
    public void OnAudit(ExpertId expert, string result, int positions = 0, PrintLimits? limits = null)
    {
        var finds = limits is null ? "nothing" : limits.HidesCopies ? "another model" : "another quantisation";
        _audits.Add(1, _tags.Of(expert), new("result", result), new("finds", finds));
        _positions.Add(positions, _tags.Of(expert));
    }

    public void Dispose() => _meter.Dispose();
}
