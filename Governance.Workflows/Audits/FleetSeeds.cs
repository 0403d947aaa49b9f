using System.Security.Cryptography;
using System.Text;
using Mesh.Governance.Acts;
using Mesh.Ledger.Signing;

namespace Governance.Workflows.Audits;

/// <summary>
/// The audit seeds of router fleets, one for each fleet and day (UTC). They follow from the log's key, so nothing is stored,
/// none is ever lost, and all governance processes agree. Times are Unix milliseconds.
/// </summary>
internal sealed class FleetSeeds
{
    private const long Day = 86_400_000;

    /// <summary>Replicas stop using a seed this long before it may become public, because clocks differ.</summary>
    private const long Margin = 60_000;

    private SigningKey? _log;

    /// <summary>To be called before the ledger opens.</summary>
    public void Open(SigningKey log) => _log = log;

    /// <summary>Whether the fleet's last report commits to the seed of this time.</summary>
    public static bool IsCurrent(AuditReport last, long now) => last.Governance is not null && last.Created / Day >= now / Day;

    /// <summary>The seed fields of the report that follows <paramref name="last"/>.</summary>
    public (string Draw, string? Seed) Next(string fleet, AuditReport? last, long created) => (
        Convert.ToHexStringLower(SHA256.HashData(Of(fleet, created))),
        last?.Governance is null || IsCurrent(last, created) ? null : Convert.ToHexStringLower(Of(fleet, last.Created)));

    /// <summary>The seed that a report commits to.</summary>
    public FleetSeed Of(AuditReport report, long now) =>
        new(Of(report.Router, report.Created), (int)(Math.Clamp((report.Created / Day + 1) * Day - Margin - now, 0, Day) / 1000));

    /// <summary>Ed25519 gives the same signature every time. Only its hash leaves this process, and no checkpoint begins with this line.</summary>
    private byte[] Of(string fleet, long time) =>
        SHA256.HashData(_log!.Sign(Encoding.UTF8.GetBytes(FormattableString.Invariant($"mesh-audit-seed/v1\n{fleet}\n{time / Day}\n"))));
}
