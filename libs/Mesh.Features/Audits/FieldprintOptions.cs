using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace Mesh.Features.Audits;

/// <summary>How experts of other people's machines are checked (<c>Mesh:OwnWorkers</c> is false). Section <c>Mesh:Fieldprint</c>.</summary>
public sealed class FieldprintOptions
{
    public const string Section = "Mesh:Fieldprint";

    /// <summary>Share of sessions audited. After a breach, all are.</summary>
    [Range(0.0, 1.0)]
    public double AuditShare { get; set; } = 0.02;

    /// <summary>A new expert's first sessions, all audited. As many audits must pass for full weight.</summary>
    [Range(1, 100_000)]
    public int FirstAudits { get; set; } = 50;

    /// <summary>How often results go to the ledger. Breaches go at once.</summary>
    [TimeRange("00:00:01", "1.00:00:00")]
    public TimeSpan ReportInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Output of <c>mesh fieldprint calibrate</c>. Without it, audits of larger models find only gross deviations.</summary>
    public string LimitsFile { get; set; } = "";

    /// <summary>How long a reference model stays loaded.</summary>
    [TimeRange("00:00:00", "01:00:00")]
    public TimeSpan ReferenceKeepAlive { get; set; } = TimeSpan.FromMinutes(1);
}
