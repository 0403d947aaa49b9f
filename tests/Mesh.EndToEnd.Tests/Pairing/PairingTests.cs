using System.Net;
using System.Net.Http.Json;
using Mesh.Contracts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Joining;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary><c>mesh serve --lan</c>, kept on loopback.</summary>
public sealed class LoopbackLan : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();

    public LoopbackLan()
    {
        var (gateway, port) = (JoinableMesh.TwoPorts(), Ports.Free(1)[0]);
        Process = new(
            [.. Running.Tool, "serve", "--lan", Running.Model, $"--Mesh:Port={port}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={gateway}"], Data);
        Router = new() { BaseAddress = new($"http://127.0.0.1:{port}") };
        Gateway = new(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null } })
        {
            DefaultRequestHeaders = { { MeshProtocol.Header, MeshProtocol.Text } },
            BaseAddress = new($"https://127.0.0.1:{gateway}"),
        };
    }

    public string Data => _folder.Path;

    public HttpClient Router { get; }

    public HttpClient Gateway { get; }

    internal Running Process { get; }

    public Task InitializeAsync() => Process.SaysAsync("can join with");

    public async Task DisposeAsync()
    {
        await Process.DisposeAsync();
        Router.Dispose();
        Gateway.Dispose();
        _folder.Dispose();
    }
}

/// <summary>All of them knock from one address, which may do so six times a minute.</summary>
[Trait("Suite", "Full")]
public sealed class PairingTests(LoopbackLan mesh) : IClassFixture<LoopbackLan>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Address => mesh.Gateway.BaseAddress!.Authority;

    public void Dispose() => _folder.Dispose();

    /// <summary>The mesh names the same gateway by another address than the typed one.</summary>
    [Fact]
    public async Task A_machine_pairs_by_a_typed_address_and_then_takes_none_of_another_mesh()
    {
        await using (var sam = Join($"localhost:{mesh.Gateway.BaseAddress!.Port}", "--name", "sam"))
        {
            var digits = await sam.SaysAsync(Running.Digits);
            await mesh.Process.SaysAsync($"mesh pair {digits}");
            Assert.Contains($"{digits}  sam at 127.0.0.1", await PairAsync(0));
            await PairAsync(0, digits, "--own");
            await sam.SaysAsync("answers in the mesh");
            Assert.Contains("\"own\":true", await mesh.Router.GetStringAsync("/governance/machines?name=sam"));
            Assert.Equal(2, sam.Said.Split("knows this machine").Length);
            Assert.DoesNotContain("was lost", sam.Said);
        }
        await using var other = await Relay.StartAsync(mesh.Gateway, _folder.Path);
        var foreign = new Uri(other.Urls.Single()).Authority;
        await using var misled = Join(foreign);
        Assert.Contains("belongs to another mesh", await misled.EndsAsync(3));
        Assert.DoesNotContain(foreign, await File.ReadAllTextAsync(Path.Combine(_folder.Path, "joined", "joined.json")));
    }

    [Fact]
    public async Task A_relay_in_the_middle_makes_the_digits_differ()
    {
        await using var relay = await Relay.StartAsync(mesh.Gateway, _folder.Path);
        await using var kim = Join(new Uri(relay.Urls.Single()).Authority, "--name", "kim");
        var (onMachine, onMesh) = (await kim.SaysAsync(Running.Digits), await mesh.Process.SaysAsync(@"'kim' .*? shows (\d{6})"));
        Assert.NotEqual(onMesh, onMachine);
        Assert.Contains("somebody is in between", await PairAsync(1, onMachine));
        await PairAsync(0, onMesh, "--refuse");
        Assert.Contains("refused this machine", await kim.EndsAsync(1));
        Assert.False(Directory.Exists(Path.Combine(_folder.Path, "joined")));
    }

    [Fact]
    public async Task A_taken_name_is_told_the_way_out()
    {
        await using var machine = Join(Address, "--name", "router");
        Assert.Contains("--name NAME", await machine.EndsAsync(1));
    }

    [Theory, InlineData(""), InlineData("null"), InlineData("{}"), InlineData("""{"machine":"\u001b","key":"","commitment":""}""")]
    [InlineData("""{"machine":"sam","key":"sam+x+y","commitment":"0"}"""), InlineData("""{"machine":"\ud800","key":null,"commitment":""}""")]
    public async Task A_malformed_knock_is_refused(string body) =>
        Assert.Equal(HttpStatusCode.BadRequest, (await mesh.Gateway.PostAsync("/knocks", new StringContent(body))).StatusCode);

    [Fact]
    public async Task Only_an_admin_switches_or_refuses_and_only_a_gateway_knocks()
    {
        using var ben = SigningKey.Load(Path.Combine(mesh.Data, "governance", "members", "ben.key"));
        var revision = (await mesh.Router.GetFromJsonAsync("/governance/pairing", PairingJson.Default.PairingView))!.Revision;
        await AssertForbiddenAsync("lan", new LanOrder("dev", "ben", false, revision));
        await AssertForbiddenAsync("lan", new LanOrder("dev", "ada", false, revision));
        await AssertForbiddenAsync("refusals", new KnockRefusal("dev", "ben", revision));
        await AssertForbiddenAsync("knocks", new Knock("dev", "worker-1", "192.0.2.1", "ben", ben.Verifier.Text, revision));

        async Task AssertForbiddenAsync<T>(string path, T act) where T : IAct<T> => Assert.Equal(
            HttpStatusCode.Forbidden, (await mesh.Router.PostAsync($"/governance/pairing/{path}", new StringContent(SignedAct.Sign(act, ben).Note.ToString()))).StatusCode);
    }

    private Running Join(params string[] words) => new([.. Running.Tool, "join", .. words], _folder.Path);

    private Task<string> PairAsync(int code, params string[] words) => Running.ToEndAsync([.. Running.Tool, "pair", .. words], mesh.Data, code);
}
