using System.Net;
using System.Net.Http.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Joining;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary>One machine's life with a home that restarts, and is lost in the end.</summary>
[Trait("Suite", "Full")]
public sealed class PairingAgainTests : IDisposable
{
    private readonly TemporaryFolder _home = new(), _machine = new(), _keys = new();
    private readonly int _gateway = JoinableMesh.TwoPorts();
    private readonly HttpClient _router = new() { BaseAddress = new($"http://127.0.0.1:{Ports.Free(1)[0]}") };

    private string Address => $"127.0.0.1:{_gateway}";

    private string Joined => Path.Combine(_machine.Path, "joined");

    private string AdminKey => Path.Combine(_home.Path, "governance", "members", "ada.key");

    public void Dispose() => Array.ForEach<IDisposable>([_home, _machine, _keys, _router], each => each.Dispose());

    [Fact]
    public async Task A_machine_pairs_again_after_a_revocation_after_leaving_and_after_its_home_is_lost()
    {
        await ServeAsync("can join with", ["--lan"], BecomeOwnAsync);
        await ServeAsync("can join with", [], LeaveAndReturnAsync);
        await ServeAsync("locked out", ["--lan=false"], () => Task.CompletedTask);
        await ServeAsync("locked out", [], () => Task.CompletedTask);
        Directory.Delete(_home.Path, recursive: true);
        await ServeAsync("can join with", ["--lan"], async () =>
        {
            await using (var waiting = Join())
                await waiting.SaysAsync("`mesh leave` and then `mesh join`");
            await using (var refused = Join(Address))
                Assert.Contains("`mesh leave` and then `mesh join`", await refused.EndsAsync(3));
            await PairAnewAsync(digits => ToolAsync(0, "pair", digits, "--own"));
        });
    }

    private async Task BecomeOwnAsync()
    {
        await using (var sam = Join(Address, "--name", "sam", "--models", JoinedProcess.Model))
        {
            var digits = await sam.SaysAsync(Running.Digits);
            Assert.Contains("cannot ask the mesh", await ToolAsync(0, "pair", digits));
            Assert.Matches("already confirmed.*mesh revoke sam", await ToolAsync(1, "pair", digits, "--own"));
            await sam.SaysAsync("Connected to");
            await using (var second = Join(Address))
                await second.SaysAsync("Stop it first");
            Assert.Contains("memories", await ToolAsync(0, "revoke", "sam"));
            await sam.EndsAsync(1);
        }
        await using var again = Join();
        await ToolAsync(0, "pair", await again.SaysAsync(Running.Digits), "--own");
        await again.SaysAsync("answers in the mesh");
        Assert.Equal(JoinedProcess.Model, await File.ReadAllTextAsync(Path.Combine(Joined, "served.txt")));
    }

    private async Task LeaveAndReturnAsync()
    {
        using var other = SigningKey.Create("sam");
        using var forged = new StringContent(SignedAct.Sign(new Resignation("dev", "sam"), other).Note.ToString());
        Assert.Equal(HttpStatusCode.Forbidden, (await _router.PostAsync("/governance/pairing/resignations", forged)).StatusCode);
        await PairAnewAsync(async _ =>
        {
            var knock = (await _router.GetFromJsonAsync("/governance/pairing", PairingJson.Default.PairingView))!.Knocks.Single();
            var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            var invitation = SignedAct.TextOf(new Invitation("dev", "ada", "sam", knock.Key, now, now + 3600, Own: true));
            Assert.Equal(HttpStatusCode.Forbidden, await ClickAsync(invitation));
            _router.DefaultRequestHeaders.Add("Origin", $"http://{_router.BaseAddress!.Authority}");
            foreach (var text in (string[])["", "x", SignedAct.TextOf(new KnockRefusal("dev", "ada", knock.Id))])
                Assert.Equal(HttpStatusCode.BadRequest, await ClickAsync(text));
            Assert.Equal(HttpStatusCode.OK, await ClickAsync(invitation));
        });
        // As in a mesh with real members, no service has the admin's key now.
        var key = Path.Combine(_keys.Path, "ada.key");
        File.Move(AdminKey, key);
        Assert.Equal(HttpStatusCode.Forbidden, await ClickAsync(""));
        await PairAnewAsync(digits => ToolAsync(0, "pair", digits, "--own", "--key-file", key));
        await ToolAsync(0, "ledger", "verify");
    }

    /// <summary>The home is not told that the machine leaves, as if it were off.</summary>
    private async Task PairAnewAsync(Func<string, Task> confirm)
    {
        MachineFolder.EndMembership(Joined);
        await using var sam = Join(Address, "--name", "sam");
        await confirm(await sam.SaysAsync(Running.Digits));
        await sam.SaysAsync("answers in the mesh");
    }

    private async Task<HttpStatusCode> ClickAsync(string act) =>
        (await _router.PostAsync("/governance/owner/machines/invitations", new StringContent(act))).StatusCode;

    private async Task ServeAsync(string says, string[] options, Func<Task> meanwhile)
    {
        string[] ports = [$"--Mesh:Port={_router.BaseAddress!.Port}", $"--Mesh:Gateway:Port={_gateway}"];
        await using var home = new Running([.. Running.Tool, "serve", Running.Model, .. options, .. ports], _home.Path);
        await home.SaysAsync(says);
        await meanwhile();
        await ToolAsync(0, "down");
        await home.EndsAsync(0);
    }

    private Running Join(params string[] words) => new([.. Running.Tool, "join", .. words], _machine.Path);

    private Task<string> ToolAsync(int code, params string[] words) => Running.ToEndAsync([.. Running.Tool, .. words], _home.Path, code);
}
