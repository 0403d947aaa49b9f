using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Platform.Keys;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Mcp;

public sealed class GrantVerbTests : ServedTests
{
    private static readonly string Ann = UserIds.Of("ann", "1"), OldAnn = UserIds.Of("ann", "2"), Laptop = UserIds.Of("machine laptop", "3"),
        Kim = UserIds.Of("sign-in 0123456789ab", "4");

    private const string FilesId = "0123456789abcdef";

    private static readonly IResult Servers = Results.Json(new { servers = new[] { new { name = "files", id = FilesId } } });

    private static readonly IResult Users = Results.Json(new
    {
        data = new[] { User("ann", [Ann, Laptop], "ann", "laptop"), User("ann", [OldAnn]), User("kim@corp.example", [Kim], "kim@corp.example") },
    });

    [Fact]
    public async Task Voters_read_the_server_and_the_users_and_the_ledger_has_only_ids()
    {
        var words = $"Let ann ({Ann[^32..^24]}), kim@corp.example ({Kim[^32..^24]}) use the MCP server files.";
        var proposal = (await RunAsync("mcp grant files laptop ann kim@corp.example --as ada")).Line;
        Assert.Equal([Ann, Kim], Assert.IsType<GrantTools>(Mesh.State.Find(proposal).Act.Operation).Users);
        Assert.DoesNotContain("corp.example", Mesh.State.Find(proposal).Note);
        Assert.Contains(words, (await RunAsync($"show {proposal}")).Output);
        Assert.Contains(words, (await RunAsync($"approve {proposal} --as bob")).Error);
        Assert.Equal("[]", (await RunAsync("mcp grants --json")).Line);
        await PassAsync(proposal);
        Assert.Matches("(?s)files +ann .*valid.*files +kim@corp.example", (await RunAsync("mcp grants")).Output);
    }

    [Fact]
    public async Task A_grant_can_name_the_servers_id_and_is_listed_as_ended_under_another()
    {
        await PassAsync((await RunAsync("mcp grant files@fedcba9876543210 ann --as ada")).Line);
        Assert.Equal([new ToolGrant("files", Ann, "fedcba9876543210")], ToolGrants.In(Mesh.State.Configuration));
        Assert.Contains("its server was replaced", (await RunAsync("mcp grants")).Output);
    }

    [Fact]
    public async Task A_revocation_takes_all_that_a_name_can_mean()
    {
        await PassAsync((await RunAsync($"mcp grant files {OldAnn} ann kim@corp.example --as ada")).Line);
        await PassAsync((await Cli.RunAsync("mcp", "grant", "files", Laptop, "--as", "ada")).Line);
        await PassAsync((await RunAsync("mcp grant files --everybody --as ada")).Line);
        await PassAsync((await RunAsync("mcp revoke files ann --as ada")).Line);
        Assert.Equal(["*", Kim], ToolGrants.In(Mesh.State.Configuration).Select(grant => grant.User));
        await PassAsync((await RunAsync("mcp revoke files --everybody --as ada")).Line);
        Assert.Contains("no grants", (await RunAsync("mcp grants")).Error);
    }

    [Theory]
    [InlineData("grant files --as ada", "either users or --everybody")]
    [InlineData("grant files ann --everybody --as ada", "either users or --everybody")]
    [InlineData("grant files nobody --as ada", "no user 'nobody'")]
    [InlineData("grant later ann --as ada", "no server 'later'")]
    [InlineData($"grant files/read@{FilesId} ann --as ada", "server's name")]
    [InlineData("grant files ann --as eve", "requires the role admin")]
    [InlineData("revoke files ann --as ada", "granted to nobody")]
    public async Task A_mistake_proposes_nothing(string line, string cause)
    {
        Assert.Contains(cause, (await RunAsync($"mcp {line}")).Error);
        Assert.Empty(Mesh.State.Proposals);
    }

    [Fact]
    public async Task The_owner_of_a_development_mesh_also_casts_the_votes()
    {
        await using var server = await GovernanceServer.StartAsync(await GovernedMesh.BeginDevelopmentAsync("dev", isGoverned: false));
        (server.Meanwhile, server.Instead) = (server.Mesh.CarryOnAsync, Answer);
        var ran = await new CommandLine(server.Url, server.Mesh.Data).RunAsync("mcp", "grant", "files", "--everybody");
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Equal([new ToolGrant("files", "*", FilesId)], ToolGrants.In(server.Mesh.State.Configuration));
    }

    private static IResult? Answer(HttpRequest request) => request.Path == "/mesh/users" ? Users : request.Path == "/mesh/tools" ? Servers : null;

    private static object User(string name, string[] ids, params string[] credentials) =>
        new { id = ids[0], name, ids, credentials = credentials.Select(one => new { name = one }) };

    private async Task PassAsync(string proposal)
    {
        await RunAsync($"approve {proposal} --as bob");
        await RunAsync($"approve {proposal} --as eve");
        await Mesh.CarryOnAsync(proposal);
        await Mesh.CarryOnAsync(proposal);
    }

    private Task<Ran> RunAsync(string line)
    {
        Server.Instead = Answer;
        return Cli.RunAsync(line.Split(' '));
    }
}
