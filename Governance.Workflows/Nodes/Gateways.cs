using System.Collections.Concurrent;
using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Governance.Workflows.Nodes;

/// <summary>Which workers are gateways, and which machines have dialled them, as they last said. Nothing is kept: they say it again every few seconds.</summary>
internal sealed class Gateways(GovernanceLedger ledger, TimeProvider time)
{
    /// <summary>Gateways report three times as often.</summary>
    private static readonly TimeSpan Valid = TimeSpan.FromSeconds(15);
    private readonly ConcurrentDictionary<string, (GatewayReport Report, long At)> _reports = [];

    /// <summary>Those that live, by name.</summary>
    public IReadOnlyList<GatewayReport> Known => [.. _reports.Values.Where(r => time.GetElapsedTime(r.At) < Valid).Select(r => r.Report).OrderBy(r => r.Gateway, StringComparer.Ordinal)];

    /// <summary>The names of those that a machine has dialled, the newest report first.</summary>
    public IReadOnlyList<string> Of(string machine) => [.. Known.Where(r => r.Machines.Contains(machine)).OrderByDescending(r => r.Created).Select(r => r.Gateway)];

    /// <returns>The machines that this gateway did not have before.</returns>
    /// <exception cref="ActRefusedException">No worker of this mesh signed it, or a later one is known.</exception>
    public IReadOnlyList<string> Take(string note)
    {
        var signed = SignedAct.Parse<GatewayReport>(note).Of(ledger.State.Configuration!);
        var report = signed.Act;
        if (ledger.State.Configuration!.Nodes.FirstOrDefault(n => n.Name == report.Gateway && n.Kind == NodeKind.Worker) is not { } node || !signed.Note.IsSignedBy(node.Verifier.As(KeyKind.Note)))
            throw new ActRefusedException(ActCode.WrongSignature, $"This report is not signed by a worker '{report.Gateway}' of this mesh.");
        var before = _reports.GetValueOrDefault(report.Gateway).Report;
        if (before?.Created >= report.Created)
            throw new ActRefusedException(ActCode.Conflict, $"The gateway '{report.Gateway}' has already sent a newer report.");
        _reports[report.Gateway] = (report, time.GetTimestamp());
        return [.. report.Machines.Except(before?.Machines ?? [])];
    }
}
