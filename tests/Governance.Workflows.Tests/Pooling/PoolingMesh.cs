using Governance.Workflows.Nodes;
using Governance.Workflows.Pooling;
using Governance.Workflows.Settings;
using Governance.Workflows.Tests.Faults;
using Governance.Workflows.Tests.Ledger;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Tests.Pooling;

/// <summary>Real nodes without the governance program: the routers <c>a</c> to <c>d</c> speak for members of those names, and <c>a2</c> for <c>a</c> too.</summary>
public sealed class PoolingMesh : IAsyncLifetime, IDisposable, IHttpClientFactory
{
    private readonly TemporaryFolder _data = new();
    private readonly LabLedger _lab = new();

    public int Phase { get; init; } = 3;

    public MeshConfiguration Configuration { get; private set; } = null!;

    internal Dictionary<string, TestRouter> Nodes { get; } = [];

    internal Workflows.Ledger.GovernanceLedger Ledger { get; private set; } = null!;

    internal Collector Collector { get; private set; } = null!;

    public HttpClient CreateClient(string name) => new();

    public Uri UrlOf(string name) => new(Configuration.Nodes.Single(n => n.Name == name).Url!);

    public async Task InitializeAsync()
    {
        string[] names = ["governance", "a", "a2", "b", "c", "d"];
        using var log = SigningKey.Create(GenesisDocument.OriginOf("lab"));
        Configuration = new()
        {
            Mesh = "lab",
            Version = 1,
            Routing = new() { Phase = Phase },
            Members = [new("ada", _lab.Ada.Verifier.Text, [Role.Admin])],
            Nodes = [.. names.Zip(Ports.Free(names.Length), Node)],
        };
        GenesisFile.Write(Path.Combine(Directory.CreateDirectory(Path.Combine(_data.Path, "governance")).FullName, "genesis.json"), new("lab", log.Verifier.Text, Configuration));
        foreach (var node in Configuration.Nodes)
            Nodes[node.Name] = await TestRouter.StartAsync(_data.Path, node.Name, node.Kind, UrlOf(node.Name).Port);
        using var limit = new CancellationTokenSource(GovernedMesh.Limit);
        foreach (var node in Nodes.Values.Select(router => router.Node))
            for (var revision = node.Revision; !node.IsGoverned;)
                revision = await node.WaitForChangeAsync(revision, limit.Token);
        Ledger = await _lab.OpenAsync();
        var urls = Options.Create(new GovernanceOptions { NodeUrls = string.Join(';', Configuration.Nodes.Select(n => $"{n.Name}={n.Url}")) });
        Collector = new(new MeshNodes(Ledger, null!, this, urls, Options.Create(new ServiceOptions()), TimeProvider.System), Nodes["governance"].Node, this, TimeProvider.System);
    }

    public async Task DisposeAsync()
    {
        foreach (var node in Nodes.Values)
            await node.DisposeAsync();
        await Ledger.DisposeAsync();
    }

    public void Dispose()
    {
        _lab.Dispose();
        _data.Dispose();
    }

    private MeshNode Node(string name, int port)
    {
        using var files = new NodeFiles(Path.Combine(_data.Path, "nodes", name), name);
        var node = new MeshNode(name, files.Key.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Governance, $"http://127.0.0.1:{port}");
        return name == "governance" ? node : node with { Kind = NodeKind.Router, LearningMember = name[..1] };
    }
}
