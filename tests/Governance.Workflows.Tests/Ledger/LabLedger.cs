using Governance.Workflows.Ledger;
using Governance.Workflows.Settings;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Tests.Ledger;

/// <summary>The ledger of the mesh "lab", with the real rules and a store in memory. Its witnesses are of no concern.</summary>
internal sealed class LabLedger : IDisposable
{
    private readonly SigningKey _log = SigningKey.Create("mesh/lab"), _node = SigningKey.Create("router-1");
    private readonly MemoryLedgerStore _store = new();

    /// <summary>An admin.</summary>
    public SigningKey Ada { get; } = SigningKey.Create("ada");

    /// <summary>A program that proposes.</summary>
    public SigningKey Agent { get; } = SigningKey.Create("agent");

    /// <summary>Opens it; once more, as after a restart.</summary>
    public async Task<GovernanceLedger> OpenAsync()
    {
        var configuration = new MeshConfiguration
        {
            Mesh = "lab",
            Version = 1,
            Members = [new("ada", Ada.Verifier.Text, [Role.Admin]), new("agent", Agent.Verifier.Text, [Role.Deployer])],
            Nodes = [new("router-1", _node.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Router)],
        };
        var ledger = new GovernanceLedger(Options.Create(new ServiceOptions()), TimeProvider.System, new());
        var opened = await LedgerLog<LedgerView>.OpenAsync(_store, new(_log, "governance"), LedgerView.Empty, LedgerView.Reduce, TimeProvider.System, default);
        await opened.AppendAsync(Drafts.Genesis(configuration, _log.Verifier.Text), default);
        ledger.Open(opened);
        ledger.OnCommitted(long.MaxValue);
        return ledger;
    }

    public void Dispose()
    {
        foreach (var key in new[] { _log, _node, Ada, Agent })
            key.Dispose();
    }
}
