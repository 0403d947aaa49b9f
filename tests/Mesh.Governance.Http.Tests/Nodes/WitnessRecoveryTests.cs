using System.Collections.Concurrent;
using System.Net;
using Mesh.Contracts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Nodes;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Tests.Nodes;

/// <summary>Three witnesses whose keys come from secrets, as after <c>mesh init --for</c>.</summary>
public sealed class WitnessRecoveryTests : IAsyncLifetime
{
    private readonly TemporaryFolder _secrets = new();
    private readonly TestMesh _mesh = new TestMesh().Append().Append();
    private readonly SigningKey _three = TestMesh.Key("three");
    private readonly ConcurrentDictionary<string, (NodeHost Host, TemporaryFolder Disk)> _nodes = [];
    private WebApplication _names = null!;
    private int _callsToAbsent;

    /// <summary>Gives each node an address that outlives its process.</summary>
    public async Task InitializeAsync()
    {
        GenesisFile.Write(Path.Combine(_secrets.Path, "genesis.json"), _mesh.Genesis(TestMesh.Node(_three)));
        foreach (var key in new[] { _mesh.One, _mesh.Two, _three })
        {
            key.Save(KeyFile(key.Name));
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(KeyFile(key.Name), UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _names = builder.Build();
        _names.MapPost("/{name}/chorus/witnessed", async (string name, HttpRequest request) =>
        {
            request.HttpContext.Response.Headers[MeshProtocol.Header] = MeshProtocol.Text;
            var nonce = await new StreamReader(request.Body).ReadToEndAsync();
            if (_nodes.TryGetValue(name, out var node))
                return Results.Text(await node.Host.Client.WitnessedAsync(node.Host.Url, nonce, NodeHost.Soon));
            Interlocked.Increment(ref _callsToAbsent);
            Signals.Raise();
            return Results.StatusCode(503);
        });
        await _names.StartAsync(NodeHost.Soon);
    }

    public async Task DisposeAsync()
    {
        foreach (var name in _nodes.Keys.ToArray())
            await LoseAsync(name);
        await _names.DisposeAsync();
        _secrets.Dispose();
    }

    [Fact]
    public async Task New_witnesses_are_governed_at_once_and_sign_when_all_have_met()
    {
        var (one, two) = (await StartAsync("one"), await StartAsync("two"));
        Assert.True(one.Node.IsGoverned);
        Assert.Equal(_mesh.One.Verifier, one.Key);
        await Signals.UntilAsync(() => Volatile.Read(ref _callsToAbsent) >= 6);
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => AskAsync(one, _mesh.Ask(0)));
        Assert.Contains("new disk", refused.Message);

        foreach (var node in new[] { one, two, await StartAsync("three") })
        {
            await RecoveredAsync(node);
            Assert.Contains((await AskAsync(node, _mesh.Ask(0))).Status, new[] { WitnessStatus.Cosigned, WitnessStatus.Conflict });
            Assert.Equal(WitnessStatus.Cosigned, (await AskAsync(node, _mesh.Ask(2))).Status);
        }
    }

    [Fact]
    public async Task A_witness_that_lost_its_disk_signs_no_fork_of_what_was_committed()
    {
        NodeHost[] all = [await StartAsync("one"), await StartAsync("two"), await StartAsync("three")];
        await Task.WhenAll(all.Select(RecoveredAsync));
        var fork = _mesh.Fork().Append("other").Append("other");
        _mesh.Append();
        // The third is behind, so it and a forgetful first would be a quorum for the fork.
        foreach (var node in all[..2])
            Assert.Equal(WitnessStatus.Cosigned, (await AskAsync(node, _mesh.Ask(0))).Status);
        await LoseAsync("one");

        var again = await StartAsync("one");
        await RecoveredAsync(again);
        Assert.Equal(new(WitnessStatus.Conflict, 3), await AskAsync(again, fork.Ask(0)));
        Assert.Equal(WitnessStatus.Inconsistent, (await AskAsync(again, fork.Ask(3))).Status);
        Assert.Equal(WitnessStatus.Cosigned, (await AskAsync(again, _mesh.Append().Ask(3))).Status);
    }

    [Fact]
    public async Task Only_a_new_answer_of_that_witness_counts()
    {
        var (one, nonce) = (await StartAsync("one"), WitnessedNote.NewNonce());
        var (answer, genesis) = (await one.Client.WitnessedAsync(one.Url, nonce, NodeHost.Soon), one.Node.Genesis!);
        Assert.Equal(0, WitnessedNote.Verify(answer, TestMesh.Node(_mesh.One), genesis, nonce).Size);
        Assert.Throws<FormatException>(() => WitnessedNote.Verify(answer, TestMesh.Node(_mesh.One), genesis, WitnessedNote.NewNonce()));
        Assert.Throws<FormatException>(() => WitnessedNote.Verify(answer, TestMesh.Node(_mesh.Two), genesis, nonce));
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => one.Client.WitnessedAsync(one.Url, "any\ntext", NodeHost.Soon));
        Assert.Equal((int)HttpStatusCode.BadRequest, refused.Status);
    }

    [Fact]
    public void A_disk_of_another_key_and_a_key_of_another_node_are_refused()
    {
        using var disk = new TemporaryFolder();
        new NodeFiles(disk.Path, "one").Dispose();
        Assert.Contains("belongs to another key", Assert.Throws<InvalidDataException>(() => new NodeFiles(disk.Path, "one", KeyFile("one"))).Message);
        Assert.Contains("is the key of 'two'", Assert.Throws<InvalidDataException>(() => new NodeFiles(disk.Path, "one", KeyFile("two"))).Message);
    }

    private string KeyFile(string name) => Path.Combine(_secrets.Path, $"{name}.key");

    private async Task<NodeHost> StartAsync(string name)
    {
        var (disk, names) = (new TemporaryFolder(), _names.Urls.Single());
        var host = await NodeHost.StartAsync(disk, name, services: services => services.RaiseOnLogOf<WitnessRecovery>(), settings:
        [
            $"Mesh:Governance:NodeKeyFile={KeyFile(name)}", $"Mesh:Governance:Genesis={Path.Combine(_secrets.Path, "genesis.json")}",
            $"Mesh:Governance:NodeUrls=one={names}/one;two={names}/two;three={names}/three",
        ]);
        _nodes[name] = (host, disk);
        return host;
    }

    private async Task LoseAsync(string name)
    {
        _nodes.Remove(name, out var node);
        await node.Host.DisposeAsync();
        node.Disk.Dispose();
    }

    private static Task<WitnessAnswer> AskAsync(NodeHost node, AddCheckpoint asked) => node.Client.AddCheckpointAsync(node.Url, asked, NodeHost.Soon);

    private static Task RecoveredAsync(NodeHost node) =>
        Signals.UntilAsync(async () => (await node.Client.StatusAsync(node.Url, NodeHost.Soon)).WitnessSize is not null);
}
