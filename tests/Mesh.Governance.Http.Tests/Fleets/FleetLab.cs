using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.Governance.Http.Tests.Fleets;

/// <summary>Real witnesses on loopback and the replicas of a router fleet. The test does what governance would.</summary>
internal sealed class FleetLab : IAsyncDisposable
{
    public static readonly SigningKey First = TestMesh.Key("routers"), Second = TestMesh.Key("routers", 1);
    private readonly Dictionary<string, NodeHost> _hosts = [];
    private readonly Dictionary<string, SigningKey> _keys = [];
    private readonly Dictionary<string, Uri> _urls = [];

    public TemporaryFolder Data { get; } = new();

    public TestMesh Mesh { get; } = new();

    public MeshConfiguration Configuration { get; private set; } = null!;

    public string KeyFile => Path.Combine(Data.Path, "fleet.key");

    public NodeHost this[string name] => _hosts[name];

    public static async Task<FleetLab> StartAsync(NodeKind role = NodeKind.Router)
    {
        var lab = new FleetLab();
        string[] names = ["w1", "w2", "w3"];
        lab.Configuration = lab.Mesh.Configuration() with { Nodes = [.. names.Select(lab.Witness)], Fleets = FleetOf(role, First), Voted = new() };
        GenesisFile.Write(Path.Combine(lab.Data.Path, "governance", "genesis.json"), new(TestMesh.Name, lab.Mesh.Log.Verifier.Text, lab.Configuration));
        lab.Mesh.Append();
        foreach (var name in names)
            await lab.StartWitnessAsync(name);
        lab.Mount(First);
        return lab;
    }

    public static Fleet[] FleetOf(NodeKind role, params SigningKey[] keys) => [new("routers", role, [.. keys.Select(key => key.Verifier.Text)], DataFormat.Current)];

    public MeshNode Witness(string name) => TestMesh.Node(_keys[name] = _keys.GetValueOrDefault(name) ?? NodeHost.KeyOf(Data, name));

    /// <summary>As Kubernetes does it: readable by the group, and replaced in one step.</summary>
    public void Mount(SigningKey key)
    {
        key.Save(KeyFile + ".next");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(KeyFile + ".next", UnixFileMode.UserRead | UnixFileMode.GroupRead);
        File.Move(KeyFile + ".next", KeyFile, overwrite: true);
    }

    /// <summary>One that ran before gets another port, which only later replicas know.</summary>
    public async Task StartWitnessAsync(string name) => _urls[name] = (_hosts[name] = await NodeHost.StartAsync(Data, name)).Url;

    public async Task<NodeHost> StartReplicaAsync(string name = "pod-1", Action<IServiceCollection>? services = null, string? urls = null)
    {
        urls ??= string.Join(';', _urls.Where(url => _hosts.ContainsKey(url.Key)).Select(url => $"{url.Key}={url.Value}"));
        return _hosts[name] = await NodeHost.StartAsync(Data, name, services: services, settings: [$"Mesh:Fleet:KeyFile={KeyFile}", $"Mesh:Governance:NodeUrls={urls}"]);
    }

    public async Task<NodeHost> JoinAsync(string name = "pod-1")
    {
        var replica = await StartReplicaAsync(name);
        await replica.Node.UntilAsync(() => replica.Node.Refusal is null, seen: () => replica.Node.Refusal!);
        return replica;
    }

    /// <summary>Commits the next version, and gives it to the witnesses that run.</summary>
    public async Task<ConfigurationReceipt> VoteAsync(Func<MeshConfiguration, MeshConfiguration> change)
    {
        var before = Signers();
        Configuration = change(Configuration) with { Version = Configuration.Version + 1 };
        var receipt = Mesh.Append(Configuration).Receipt(DateTimeOffset.UtcNow, before);
        foreach (var witness in Witnesses())
            await witness.Client.ConfigureAsync(witness.Url, receipt, NodeHost.Soon);
        return receipt;
    }

    public async Task SendHeadAsync()
    {
        var head = Mesh.Cosigned(DateTimeOffset.UtcNow, Signers()).ToString();
        foreach (var witness in Witnesses())
            await witness.Client.TellAsync(witness.Url, new(head, [], [], Configuration.Version), NodeHost.Soon);
    }

    public async Task StopAsync(params string[] names)
    {
        foreach (var name in names)
            if (_hosts.Remove(name, out var host))
                await host.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync([.. _hosts.Keys]);
        Data.Dispose();
    }

    private SigningKey[] Signers() => [.. Configuration.Nodes.Select(node => _keys[node.Name])];

    private IEnumerable<NodeHost> Witnesses() => _hosts.Where(host => _keys.ContainsKey(host.Key)).Select(host => host.Value);
}
