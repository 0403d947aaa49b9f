using System.Net;
using System.Net.Sockets;
using System.Text;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Governance.Workflows.Tests.Ledger;

[Trait("Suite", "Full")]
public sealed class RefusedStoreTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <summary>Real daprd says what the store can do; the store itself only has to be there.</summary>
    [SkippableFact]
    public async Task Governance_ends_at_start_with_a_line_that_names_the_store_the_reason_and_another_store()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        using var store = new TcpListener(IPAddress.Loopback, 0);
        store.Start();
        using var stop = new CancellationTokenSource();
        var serving = ServeAsync(store, stop.Token);
        _folder.Write("statestore.yaml", $$"""
            apiVersion: dapr.io/v1alpha1
            kind: Component
            metadata: { name: statestore }
            spec:
              type: state.memcached
              version: v1
              metadata: [{ name: hosts, value: "{{store.LocalEndpoint}}" }]
            """);
        var port = Ports.Free(1)[0];
        await using var sidecar = new DaprdProcesses(components: _folder.Path);
        await sidecar.StartAsync("governance", port);
        var data = Path.Combine(_folder.Path, "data");
        WriteGenesis(data);
        await using var governance = new ChildProcess("dotnet", [Path.Combine(AppContext.BaseDirectory, "Governance.Workflows.dll")], _folder.Path, new Dictionary<string, string>
        {
            ["ASPNETCORE_URLS"] = $"http://127.0.0.1:{port}",
            ["DAPR_HTTP_PORT"] = $"{sidecar.HttpPort}",
            ["DAPR_GRPC_PORT"] = $"{sidecar.GrpcPort}",
            ["Mesh__Data"] = data,
            ["Mesh__Governance__Enabled"] = "true",
        }, comesBack: false);
        await Eventually.HoldsAsync(() => governance.ExitCode is not null);
        Assert.Equal(SettingException.ExitCode, governance.ExitCode);
        Assert.Single(governance.Lines, line =>
            line.Contains("The ledger cannot be kept in the state store 'statestore' (state.memcached): it has no ETags") && line.Contains("Use PostgreSQL"));
        await stop.CancelAsync();
        await serving;
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>It says its version, which is all that is asked of it.</summary>
    private static async Task ServeAsync(TcpListener store, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                using var client = await store.AcceptTcpClientAsync(stop);
                var stream = client.GetStream();
                while (await stream.ReadAsync(new byte[1024], stop) > 0)
                    await stream.WriteAsync(Encoding.ASCII.GetBytes("VERSION 1.6.0\r\n"), stop);
            }
        }
        catch (Exception over) when (over is OperationCanceledException or IOException)
        {
            // The test has ended.
        }
    }

    private static void WriteGenesis(string data)
    {
        var folder = Directory.CreateDirectory(Path.Combine(data, "governance")).FullName;
        using var log = SigningKey.Create(GenesisDocument.OriginOf("test"));
        log.Save(Path.Combine(folder, "log.key"));
        using var ada = SigningKey.Create("ada");
        using var node = new NodeFiles(Path.Combine(data, "nodes", "governance"), "governance");
        GenesisFile.Write(Path.Combine(folder, "genesis.json"), new("test", log.Verifier.Text, new()
        {
            Mesh = "test",
            Version = 1,
            Members = [new("ada", ada.Verifier.Text, [Role.Approver, Role.Admin])],
            Nodes = [new("governance", node.Key.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Governance)],
        }));
    }
}
