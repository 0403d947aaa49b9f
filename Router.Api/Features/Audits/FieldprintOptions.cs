using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace Router.Api.Features.Audits;

/// <summary>How experts of other people's machines are checked (<c>Mesh:OwnWorkers</c> is false). Section <c>Mesh:Fieldprint</c>.</summary>
internal sealed class FieldprintOptions
{
    public const string Section = "Mesh:Fieldprint";

    /// <summary>Share of an expert's sessions that are audited; all of them after a breach.</summary>
    [Range(0.0, 1.0)]
    public double AuditShare { get; set; } = 0.02;

    /// <summary>So many first sessions of a new expert are all audited, and as many audits have to pass before it may have as much weight as any other.</summary>
    [Range(1, 100_000)]
    public int FirstAudits { get; set; } = 50;

    /// <summary>How often the ledger is told of signed sessions and of audits, where there are any; of a breach it is told at once.</summary>
    [TimeRange("00:00:01", "1.00:00:00")]
    public TimeSpan ReportInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>File that <c>mesh fieldprint calibrate</c> wrote; without one, of larger models than the embedded ones only gross lies are found.</summary>
    public string LimitsFile { get; set; } = "";

    /// <summary>How long the equal model that an audit needed stays loaded for the next one.</summary>
    [TimeRange("00:00:00", "01:00:00")]
    public TimeSpan KeepEqual { get; set; } = TimeSpan.FromMinutes(1);
}
