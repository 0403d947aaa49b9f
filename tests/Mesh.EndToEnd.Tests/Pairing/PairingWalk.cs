using System.Diagnostics;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Joining;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Npm;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary>A desktop and a laptop on a network of their own, so the ports are the usual ones. npm's bonjour-service watches, and shares the laptop's port 5353.</summary>
[Trait("Suite", "Full")]
public sealed class PairingWalk(ITestOutputHelper output) : IDisposable
{
    private const string Watch = """
        const { Bonjour } = require("bonjour-service");
        const browser = new Bonjour({ interface: "192.0.2.2", bind: "0.0.0.0" }).find({ type: "mesh-llm" });
        browser.on("up", s => console.log("up", s.txt.name, `${s.addresses}:${s.port}`, "from", s.referer.port, s.txt.authority));
        browser.on("down", s => console.log("down", s.port));
        console.log("watching");
        """;

    private const string Fetch = """
        const [, path, body] = process.argv;
        const post = body && { method: "POST", body, headers: { "content-type": body[0] == "{" ? "application/json" : "text/plain" } };
        fetch(`http://127.0.0.1:8080${path}`, post).then(answer => answer.text()).then(console.log);
        """;

    private readonly TemporaryFolder _mesh = new(), _machine = new();
    private string[] _desk = [];

    public void Dispose()
    {
        _mesh.Dispose();
        _machine.Dispose();
    }

    [SkippableFact]
    public async Task A_laptop_finds_the_mesh_only_while_it_is_open_pairs_and_follows_it_to_new_addresses()
    {
        Skip.If(HomeNetwork.Missing is not null, HomeNetwork.Missing);
        var (npm, missing) = await NpmPackages.FindAsync("""{ "dependencies": { "bonjour-service": "1.4.4" } }""");
        Skip.If(npm is null, missing);
        await using var bridge = new Bridge();
        (_desk, var laptop) = (await bridge.AddAsync("desk", "192.0.2.1"), await bridge.AddAsync("laptop", "192.0.2.2"));
        string[] join = [.. laptop, .. Running.Tool, "join", "--name", "sam", "--models", JoinedProcess.Model];
        await using var watcher = new Running([.. laptop, NpmPackages.Node, "-e", Watch], npm.Folder);
        await watcher.SaysAsync("watching");
        await using var mesh = new Running([.. _desk, .. Running.Tool, "serve", Running.Model], _mesh.Path);
        await mesh.SaysAsync("The mesh is up");
        await ShowsAsync("/governance/machines", "authority");
        Assert.Contains("found none", await Running.ToEndAsync(join, _machine.Path, code: 1));
        Assert.Equal(("watching", ""), (watcher.Said, await OpenPortsAsync()));

        await SwitchAsync(true);
        var authority = await watcher.SaysAsync(@"up dev 192.0.2.1:8443 from 5353 (\w{64})");
        await ShowsAsync("/governance/machines", "192.0.2.1:8443");
        var token = JoinToken.Parse((await ToolAsync("invite", "--name", "kim")).Split(' ').Single(word => word.StartsWith(JoinToken.Prefix, StringComparison.Ordinal)));
        Assert.Equal((authority, "192.0.2.1:8443"), (token.Authority, token.Gateways[0]));

        var clock = Stopwatch.StartNew();
        await using (var sam = new Running(join, _machine.Path))
        {
            await ToolAsync("pair", await sam.SaysAsync(Running.Digits), "--own");
            await AnswersAsync(sam, "192.0.2.1");
            output.WriteLine($"From `mesh join` to the first answer: {clock.Elapsed.TotalSeconds:0.0} s");
            clock.Restart();
            await bridge.MoveAsync("desk", "192.0.2.11");
            await AnswersAsync(sam, "192.0.2.11");
            output.WriteLine($"From a new address to the next answer: {clock.Elapsed.TotalSeconds:0.0} s\n{sam.Said}");
        }
        await bridge.MoveAsync("desk", "192.0.2.21");
        await using var again = new Running([.. laptop, .. Running.Tool, "join"], _machine.Path);
        await AnswersAsync(again, "192.0.2.21");

        await SwitchAsync(false);
        await watcher.SaysAsync("down 8443");
        await again.SaysAsync("was lost");
        await Eventually.AnswersAsync(async () => await OpenPortsAsync() == "", "the ports are closed", Running.Limit);
        await ShowsAsync("/governance/machines", "\"gateways\":[],\"authority\"");
        await SwitchAsync(true);
        await again.SaysAsync("was lost.*Connected to");
        output.WriteLine($"{again.Said}\n{mesh.Said}");
    }

    private async Task AnswersAsync(Running machine, string host)
    {
        await machine.SaysAsync($"Connected to {host}:.*sam answers in the mesh");
        await ShowsAsync("/mesh/experts?only=sam", "\"state\":\"ready\"");
        Assert.Contains("\"choices\"", await AskAsync("/v1/completions", """{"model":"sam","prompt":"2+3=","max_tokens":2}"""));
        await Eventually.HoldsAsync(() => Kept().Order().SequenceEqual([$"{host}:8443", $"{host}:8444"]), "no old address is kept", Running.Limit, () => string.Join(' ', Kept()));

        string[] Kept() => JsonElement.Parse(File.ReadAllText(Path.Combine(_machine.Path, "joined", "joined.json"))).GetProperty("gateways").Deserialize<string[]>()!;
    }

    /// <summary>As the console does it.</summary>
    private async Task SwitchAsync(bool on)
    {
        using var ada = SigningKey.Load(Path.Combine(_mesh.Path, "governance", "members", "ada.key"));
        var order = new LanOrder("dev", "ada", on, Read(await AskAsync("/governance/pairing")).Revision);
        Assert.Equal(on, Read(await AskAsync("/governance/pairing/lan", SignedAct.Sign(order, ada).Note.ToString())).Lan);

        static PairingView Read(string json) => JsonSerializer.Deserialize(json, PairingJson.Default.PairingView)!;
    }

    private Task ShowsAsync(string path, string text) =>
        Eventually.AnswersAsync(async () => (await AskAsync(path)).Contains(text, StringComparison.Ordinal), $"{path} shows {text}", Running.Limit);

    private Task<string> AskAsync(params string[] pathAndBody) =>
        Running.ToEndAsync([.. _desk, NpmPackages.Node, "-e", Fetch, .. pathAndBody], _mesh.Path);

    private Task<string> ToolAsync(params string[] words) => Running.ToEndAsync([.. _desk, .. Running.Tool, .. words], _mesh.Path);

    private Task<string> OpenPortsAsync() => Running.ToEndAsync([.. _desk, "ss", "-Hlntu", "not src 127.0.0.1 and not src [::1]"], _mesh.Path);
}
