using System.Text.Json;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Governance.Status;

public sealed class StatusVerbTests : ServedTests
{
    [Fact]
    public async Task The_status_has_quorum_nodes_phase_halts_and_what_is_open()
    {
        var hash = await ProposeAsync();
        await Cli.RunAsync("halt", "--yes", "--reason", "it insults people", "--as", "bob");
        // On a busy machine, a running clock would make the cosignatures older.
        Cli.Clock = new TestClock();
        var ran = await Cli.RunAsync("status");
        Assert.True(ran.Code == 0, ran.Error);
        foreach (var shown in new[] { "lab, configuration 1", "held, 3.2 s left", "2 of 3; 3 of 3 entries are committed", "degraded: Phase 2 needs 8 experts", "it insults people", "worker-1", "0 s ago", hash[..12] })
            Assert.Contains(shown, ran.Output);
        var json = JsonElement.Parse((await Cli.RunAsync("status", "--json")).Output);
        Assert.Equal((1, 1), (json.GetProperty("status").GetProperty("halts").GetArrayLength(), json.GetProperty("open").GetArrayLength()));
        Assert.Contains("degraded", (await Cli.RunAsync("phase")).Output);
        Assert.Equal(2, JsonElement.Parse((await Cli.RunAsync("phase", "--json")).Output).GetProperty("current").GetInt32());
    }

    [Fact]
    public async Task A_node_that_has_not_read_the_ledger_is_named()
    {
        var status = JsonSerializer.SerializeToNode(ServerViews.Status(Mesh))!;
        status["nodes"]![0]!["unread_entries"] = 7;
        Server.Instead = request => request.Path == "/governance/status" ? Results.Json(status) : null;
        Assert.Contains("has not read 7 of the entries", (await Cli.RunAsync("status")).Output);
    }

    [Fact]
    public async Task Experts_are_listed_with_how_far_their_downloads_are()
    {
        Server.Instead = request => request.Path != "/mesh/experts" ? null : Results.Json(new
        {
            experts = new object[]
            {
                new { id = "unix", state = "ready", progress = 1f, worker = "worker-1", model = new { name = "unix" } },
                new { id = "tiny", state = "loading", progress = 0.399f, worker = "worker-2", reason = "Downloading: 430 MB of [red]1.1 GB[/]" },
            },
        });
        var ran = await Cli.RunAsync("experts");
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Matches(@"unix +│ ready +│ +│ worker-1", ran.Output);
        Assert.Matches(@"tiny +│ loading +│ 39 % +│ worker-2 +│ Downloading: 430 MB of \[red\]1\.1 GB\[/\]", ran.Output);
        Assert.Equal(2, JsonElement.Parse((await Cli.RunAsync("experts", "--json")).Output).GetProperty("experts").GetArrayLength());
    }

    [Fact]
    public async Task What_waits_is_what_one_may_vote_on_and_has_not()
    {
        var hash = await ProposeAsync();
        Assert.Contains(hash[..12], (await Cli.RunAsync("waiting", "--as", "ada")).Output);
        Assert.Equal("", (await Cli.RunAsync("waiting", "--as", "eve")).Output);
        await Cli.RunAsync("approve", hash, "--as", "ada");
        Assert.Equal("[]", (await Cli.RunAsync("waiting", "--as", "ada", "--json")).Line);
        Assert.Contains(hash[..12], (await Cli.RunAsync("waiting", "--all")).Output);
    }

    [Fact]
    public async Task A_mesh_that_is_not_there_or_none_is_unreachable()
    {
        Cli.Variables["MESH_URL"] = "http://127.0.0.1:1";
        Assert.Contains("MESH_URL", await FaultAsync(ExitCode.Unreachable));
        Cli.Variables["MESH_URL"] = "no address";
        await FaultAsync(ExitCode.Usage);
        Cli.Variables["MESH_URL"] = Server.Url;
        Server.Instead = _ => Results.NotFound();
        Assert.Contains("There is no governance", await FaultAsync(ExitCode.Unreachable));
        Server.Instead = _ => Results.Text("<html>");
        Assert.Contains("is not a mesh's governance", await FaultAsync(ExitCode.Unreachable));
        Server.Instead = _ => Results.Json(new { mesh = "lab" });
        await FaultAsync(ExitCode.Unreachable);
        Server.Instead = _ => Results.Json(new { error = new { message = "The governance service does not answer.", code = "governance_unavailable" } }, statusCode: 503);
        Assert.Contains("The governance service does not answer.", await FaultAsync(ExitCode.Unreachable));
    }

    [Fact]
    public async Task While_governance_is_down_the_router_says_whether_it_is_halted()
    {
        Server.Instead = request => request.Path == "/mesh/status" ? Results.Json(new { governance = new { lease = "lost", halted = true } })
            : Results.Json(new { error = new { message = "Governance does not answer.", code = "governance_unavailable" } }, statusCode: 503);
        Assert.Contains("The router is halted.", await FaultAsync(ExitCode.Unreachable));
    }

    [Fact]
    public async Task Without_an_address_the_mesh_of_the_data_folder_is_asked()
    {
        Cli.Variables.Remove("MESH_URL");
        RouterAddress.Write(Cli.Variables["Mesh__Data"], Server.Url);
        var ran = await Cli.RunAsync("status");
        Assert.True(ran.Code == 0, ran.Error);
    }

    [Fact]
    public async Task An_API_key_is_shown_and_asked_for()
    {
        Server.Instead = request => request.Headers.Authorization == "Bearer secret" ? null : Results.Json(new { error = new { message = "Incorrect API key.", code = "invalid_api_key" } }, statusCode: 401);
        Assert.Contains("MESH_API_KEY", await FaultAsync(ExitCode.Refused));
        Assert.Equal(0, (await Cli.RunAsync("status", "--api-key", "secret")).Code);
        Cli.Variables["MESH_API_KEY"] = "secret";
        Assert.Equal(0, (await Cli.RunAsync("status")).Code);
    }

    private async Task<string> FaultAsync(int code)
    {
        var ran = await Cli.RunAsync("status");
        Assert.Equal((code, ""), (ran.Code, ran.Output));
        return ran.Error;
    }
}
