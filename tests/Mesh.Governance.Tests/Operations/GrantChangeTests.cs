using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Platform.Keys;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.Operations;

public sealed class GrantChangeTests
{
    private static readonly string Ann = UserIds.Of("ann", "first"), Bob = UserIds.Of("böb+", "second");
    private readonly Chronicle _ledger = new();

    private MeshConfiguration Now => _ledger.State.Configuration!;

    [Fact]
    public void A_grant_is_voted_shown_and_revoked()
    {
        var change = _ledger.State.ChangeOf(new GrantTools("files", [Ann, "*"]));
        Assert.Equal(["grants.files.*", $"grants.files.{Ann}"], change.Diff.Select(field => field.Path));
        Assert.Equal($"Let ann ({Ann[4..12]}), every user use the MCP server files", GrantChanges.InWords((GrantOperation)change.Operation));

        _ledger.Apply(Ada, change.Operation);
        Assert.Contains("still use it", _ledger.State.ChangeOf(new RevokeTools("files", [Ann])).BlastRadius.Text);
        _ledger.Apply(Fay, new RevokeTools("files", [Ann, "*"]));
        Assert.Empty(ToolGrants.In(Now));
    }

    [Fact]
    public void Grants_are_one_extension_beside_unknown_ones_and_survive_a_replay()
    {
        var ledger = new Chronicle(Configuration with { Extensions = new Dictionary<string, JsonElement> { ["z"] = JsonElement.Parse("1") } });
        foreach (var server in new[] { "b", "B", "a" })
            ledger.Apply(Ada, new GrantTools(server, [Bob, Ann]));
        var replayed = ledger.Entries.Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration!;
        Assert.Equal(["tool-grants", "z"], replayed.Extensions!.Keys);
        Assert.Equal([new("B", Ann), new("B", Bob), new("a", Ann), new("a", Bob), new("b", Ann), new ToolGrant("b", Bob)], ToolGrants.In(replayed));
    }

    [Fact]
    public void A_grant_names_one_server_beside_those_of_format_37_and_a_revocation_covers_all_of_the_name()
    {
        const string First = "0123456789abcdef", Second = "fedcba9876543210";
        var old = new GrantTools("files", [Ann, Bob]);
        Assert.DoesNotContain("server_id", JsonSerializer.Serialize(old, GovernanceJson.Default.Operation));
        Assert.Contains("server_id", Assert.Throws<ActRefusedException>(() => GrantChanges.RequireServerId(old)).Message);
        _ledger.Apply(Ada, old);
        _ledger.Apply(Ada, new GrantTools("files", [Ann, "*"], First));
        _ledger.Apply(Ada, new GrantTools("files", [Ann], Second));

        var replayed = _ledger.Entries.Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration!;
        Assert.Equal([new("files", Bob), new("files", "*", First), new ToolGrant("files", Ann, Second)], ToolGrants.In(replayed));
        _ledger.Apply(Ada, new RevokeTools("files", [Ann, Bob, "*"]));
        Assert.Empty(ToolGrants.In(Now));
    }

    [Theory, InlineData("1"), InlineData("""{"files":"*"}"""), InlineData("""{"files":[null,1]}""")]
    public void An_extension_of_another_shape_grants_nothing(string json) => Assert.Empty(
        ToolGrants.In(Configuration with { Extensions = new Dictionary<string, JsonElement> { [ToolGrants.Extension] = JsonElement.Parse(json) } }));

    [Fact]
    public void A_deployer_such_as_the_agent_can_propose_neither()
    {
        _ledger.Apply(Ada, new GrantTools("files", [Ann]));
        _ledger.Refused(ActCode.WrongRole, () => _ledger.Propose(Dan, new GrantTools("files", [Bob])));
        _ledger.Refused(ActCode.WrongRole, () => _ledger.Propose(Dan, new RevokeTools("files", [Ann])));
    }

    [Fact]
    public void A_halt_undoes_the_last_grants_and_no_revocation()
    {
        foreach (var server in new[] { "a", "b", "c", "d", "e" })
            _ledger.Apply(Ada, new GrantTools(server, [Ann]));
        _ledger.Apply(Ada, new RevokeTools("a", [Ann]));
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Fay));
        Assert.Equal([new ToolGrant("b", Ann)], ToolGrants.In(Now));
    }

    [Fact]
    public void Wrong_operations_are_refused_with_their_cause()
    {
        _ledger.Apply(Ada, new GrantTools("files", [.. Enumerable.Range(1, GrantChanges.MaxGrants - 1).Select(i => UserIds.Of("u", $"{i}")), Ann]));
        Refused("server's name", new GrantTools("https://files.example", [Ann]));
        Refused("server's id", new GrantTools("files", [Ann], "a@b"));
        Refused("1 to 256 users", new GrantTools("files", []));
        Refused("must be an id", new GrantTools("files", ["ann"]));
        Refused("must be an id", new GrantTools("files", [null!]));
        Refused("twice", new RevokeTools("files", [Ann, Ann]));
        Refused("already", new GrantTools("files", [Ann]));
        Refused("None of these", new RevokeTools("files", [Bob]));
        Refused("at most 256 grants", new GrantTools("git", [Ann]));

        void Refused(string cause, Operation operation) => Assert.Contains(cause, Assert.Throws<ActRefusedException>(() => Change.Of(operation, Now)).Message);
    }
}
