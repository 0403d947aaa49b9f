using Mesh.Governance.Http.Joining;
using Mesh.Joining.Dialling;
using Mesh.Platform.Discovery;
using Mesh.Tool.Machines;
using Spectre.Console.Testing;

namespace Mesh.Tool.Tests.Machines;

public sealed class JoinPairingTests : IDisposable
{
    private static readonly FoundMesh[] Two = [new("dev", "a", ["192.0.2.1:8443"]), new("[red]\e[2J", "b", ["192.0.2.2:8443"])];
    private readonly TestConsole _console = new();

    public void Dispose() => _console.Dispose();

    [Theory, InlineData("Sams-MacBook.local", "Sams-MacBook.local:8443"), InlineData("desk:9", "desk:9"), InlineData("::1", "[::1]:8443"), InlineData("[::1]:9", "[::1]:9")]
    public void An_address_gets_the_usual_port(string typed, string address) => Assert.Equal(address, JoinTarget.AddressOf(typed));

    [Theory, InlineData("http://desk:8080"), InlineData("desk:0"), InlineData("desk:70000"), InlineData("me@desk:1")]
    public void A_wrong_address_is_refused(string typed) => Assert.Throws<ToolException>(() => JoinTarget.AddressOf(typed));

    [Fact]
    public void A_damaged_token_is_no_address()
    {
        var token = new JoinToken("dev", "sam", new('a', 64), new('b', 64), new byte[32], ["127.0.0.1:1"]).ToString();
        Assert.All([token[..14], token[3..], token[^40..], token.Insert(60, "\n"), "", "492817"], text => Assert.Null(JoinTarget.AddressOf(text)));
    }

    [Theory, InlineData("Sam's MacBook.local", "sam-s-macbook"), InlineData("机器", "machine"), InlineData("a234567890123456789012345678901-3", "a234567890123456789012345678901")]
    public void Any_host_name_gives_a_name(string host, string name) => Assert.Equal(name, JoinTarget.NameOf(host));

    [Fact]
    public async Task A_person_chooses_among_several_meshes()
    {
        _console.Interactive().Input.PushTextWithEnter("3");
        _console.Input.PushTextWithEnter("2");
        Assert.Same(Two[1], await ChooseAsync(Two, isInteractive: true));
        Assert.DoesNotContain('\e', _console.Output);
    }

    [Theory, InlineData("1", true, false), InlineData("2", false, false), InlineData("3", false, true)]
    public async Task An_admin_is_asked_whose_machine_it_is(string answer, bool isOwn, bool mayAsk)
    {
        _console.Interactive().Input.PushTextWithEnter("yes");
        _console.Input.PushTextWithEnter(answer);
        var terminal = new Terminal(_console, _console, true, TimeProvider.System, _ => null);
        Assert.Equal((isOwn, mayAsk), await PairVerb.AskWhoseAsync(terminal, new("", "sam", "", "192.0.2.1", "", 0), CancellationToken.None));
    }

    [Theory, InlineData("y", true), InlineData("n", false), InlineData("", false)]
    public async Task A_machine_joins_only_if_the_person_at_it_knows_who_confirmed(string answer, bool joins)
    {
        _console.Interactive().Input.PushTextWithEnter(answer);
        var pairing = new JoinPairing(new(_console, _console, true, TimeProvider.System, _ => null), null, null);
        var refusal = await Record.ExceptionAsync(() => pairing.ConfirmAsync(CancellationToken.None));
        Assert.Equal(joins ? null : typeof(JoinRefusedException), refusal?.GetType());
    }

    [Fact]
    public async Task A_script_is_told_how_to_choose()
    {
        Assert.Contains("mesh join 192.0.2.1:8443", (await Assert.ThrowsAsync<ToolException>(() => ChooseAsync(Two))).Message);
        Assert.Contains("192.0.2.2:8443", _console.Output);
    }

    [Fact]
    public async Task A_machine_without_multicast_says_so() => Assert.Contains("multicast", (await Assert.ThrowsAnyAsync<Exception>(() => ChooseAsync(null))).Message);

    private Task<FoundMesh> ChooseAsync(FoundMesh[]? found, bool isInteractive = false) =>
        new JoinPairing(new(_console, _console, isInteractive, TimeProvider.System, _ => null), null, null).ChooseAsync(found, CancellationToken.None);
}
