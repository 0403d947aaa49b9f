using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Governance.Workflows.Nodes;

/// <summary>Which workers are gateways, and which machines have dialled them, as they last said. Nothing is stored: after a restart they are asked for all of it again.</summary>
internal sealed class Gateways(GovernanceLedger ledger, NodeSleep sleep)
{
    /// <summary>Gateways report three times as often, unless the mesh sleeps.</summary>
    private static readonly TimeSpan Valid = TimeSpan.FromSeconds(15);
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, (GatewayReport Report, TimeSpan At, HashSet<string> Machines)> _known = new(StringComparer.Ordinal);

    /// <summary>The last reports of those that live, by name.</summary>
    public IReadOnlyList<GatewayReport> Known
    {
        get
        {
            lock (_gate)
                return [.. Living.Select(g => g.Report)];
        }
    }

    /// <summary>The machines that are connected to any of them.</summary>
    public IReadOnlyCollection<string> Machines
    {
        get
        {
            lock (_gate)
                return Living.SelectMany(g => g.Machines).ToHashSet();
        }
    }

    private IEnumerable<(GatewayReport Report, TimeSpan At, HashSet<string> Machines)> Living =>
        _known.Values.Where(g => g.Report.Closed != true && sleep.AwakeTime - g.At < Valid);

    /// <summary>The names of those that a machine has dialled, the newest report first.</summary>
    public IReadOnlyList<string> Of(string machine)
    {
        lock (_gate)
            return [.. Living.Where(g => g.Machines.Contains(machine)).OrderByDescending(g => g.Report.Created).Select(g => g.Report.Gateway)];
    }

    /// <returns>The machines that may have missed something: they have just connected to this gateway, or the gateway was away.</returns>
    /// <exception cref="ActRefusedException">No worker of this mesh signed it, a later one is known, or it lists changes to a report that is not known.</exception>
    public IReadOnlyList<string> Take(string note)
    {
        var signed = SignedAct.Parse<GatewayReport>(note).Of(ledger.State.Configuration!);
        var report = signed.Act;
        if (ledger.State.Configuration!.Nodes.FirstOrDefault(n => n.Name == report.Gateway && n.Kind == NodeKind.Worker) is not { } node
            || !signed.Note.IsSignedBy(node.Verifier.As(KeyKind.Note)))
            throw new ActRefusedException(ActCode.WrongSignature, $"This report is not signed by a worker '{report.Gateway}' of this mesh.");
        lock (_gate)
        {
            var isKnown = _known.TryGetValue(report.Gateway, out var before);
            if (isKnown && before.Report.Created >= report.Created)
                throw new ActRefusedException(ActCode.Conflict, $"The gateway '{report.Gateway}' has already sent a newer report.");
            if (report.Gone is null)
            {
                _known[report.Gateway] = (report, sleep.AwakeTime, [.. report.Machines]);
                return report.Machines;
            }
            if (!isKnown || sleep.AwakeTime - before.At >= Valid)
                throw new ActRefusedException(ActCode.Conflict, $"The gateway '{report.Gateway}' must first report all its machines.");
            before.Machines.ExceptWith(report.Gone);
            before.Machines.UnionWith(report.Machines.Where(_ => before.Machines.Count < ConfigurationCheck.MostMachines));
            _known[report.Gateway] = (report, sleep.AwakeTime, before.Machines);
            return report.Machines;
        }
    }
}
