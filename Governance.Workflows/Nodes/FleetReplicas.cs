using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Governance.Canaries;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;

namespace Governance.Workflows.Nodes;

/// <summary>What the fleets' replicas last said. Nothing is stored: each repeats it with every head. Safe for concurrent use.</summary>
internal sealed class FleetReplicas(TimeProvider time)
{
    public const int MaxReplicas = 2048;

    /// <summary>A replica reports with every head, and without heads every 10 s.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromSeconds(12);

    private static readonly JsonSerializerOptions SnakeCase =
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Fleet, string Run), Heard> _heard = [];

    /// <summary>Null when it is no report of a canary.</summary>
    public static CanaryReport? CanaryIn(JsonNode? told)
    {
        try
        {
            return told?.Deserialize<CanaryReport>(SnakeCase) is { Run: not null } report ? report : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="tried">The proposal whose canary runs. The counts of replicas that have left are kept as long as it does.</param>
    public void Record(Fleet fleet, ReplicaReport report, string? tried)
    {
        var canary = fleet.Role == NodeKind.Router && CanaryIn(report.Canary) is { } counts && counts.Proposal == tried ? counts : null;
        lock (_gate)
        {
            if (_heard.TryGetValue((fleet.Name, report.Run), out var before) && before.Report.Created > report.Created)
                return;
            if (before is null)
                MakeRoom(tried);
            _heard[(fleet.Name, report.Run)] = new(fleet.Name, report with { Canary = null }, canary, time.GetTimestamp());
        }
    }

    /// <summary>Those that were heard lately, by name. One that was restarted counts once.</summary>
    /// <param name="within">Null: <see cref="Validity"/>.</param>
    public IReadOnlyList<ReplicaReport> Of(string fleet, TimeSpan? within = null)
    {
        lock (_gate)
            return [.. Live(fleet).Where(heard => !(time.GetElapsedTime(heard.At) >= within)).Select(heard => heard.Report)
                .OrderBy(report => report.Replica, StringComparer.Ordinal)];
    }

    /// <summary>The sum over a fleet's replicas; null: none has measured this proposal.</summary>
    public CanaryReport? CanaryOf(string fleet, string proposal)
    {
        lock (_gate)
        {
            var (live, measured) = (Live(fleet).ToHashSet(), _heard.Values.Where(h => h.Fleet == fleet && h.Canary?.Proposal == proposal).ToArray());
            return FleetCanary.Sum([.. measured.Where(live.Contains).Select(h => h.Canary!)], [.. measured.Where(h => !live.Contains(h)).Select(h => h.Canary!)]);
        }
    }

    private IEnumerable<Heard> Live(string fleet) =>
        _heard.Values.Where(h => h.Fleet == fleet && IsFresh(h)).GroupBy(h => h.Report.Replica, (_, runs) => runs.MaxBy(h => (h.At, h.Report.Created))!);

    private bool IsFresh(Heard heard) => time.GetElapsedTime(heard.At) < Validity;

    private void MakeRoom(string? tried)
    {
        foreach (var (key, heard) in _heard)
            if (!IsFresh(heard) && (tried is null || heard.Canary?.Proposal != tried))
                _heard.Remove(key);
        if (_heard.Count >= MaxReplicas)
            _heard.Remove(_heard.MinBy(pair => pair.Value.At).Key);
    }

    private sealed record Heard(string Fleet, ReplicaReport Report, CanaryReport? Canary, long At);
}
