using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Client;

/// <summary>The command line and a mesh that lacks its majority for a while.</summary>
public sealed class MajorityTests : ServedTests
{
    private static readonly string[] Propose = ["propose", "ensemble", "--k", "3", "--as", "eve", "--reason", "x"];
    private int _posts;

    [Theory, InlineData("quorum_unavailable"), InlineData("no_lease"), InlineData("ledger_unavailable")]
    public async Task An_act_is_sent_again_until_the_mesh_takes_it(string code)
    {
        Refuse("/governance/proposals", code, times: 1);
        var ran = await RunWithoutPausesAsync(Propose);
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Contains("Retrying", ran.Error);
        Assert.Equal(2, _posts);
        Assert.Equal(ran.Line, Assert.Single(Mesh.State.Proposals.Keys));
    }

    [Fact]
    public async Task Without_a_quorum_it_is_kept_and_the_exit_code_says_not_yet()
    {
        Refuse("/governance/proposals", "quorum_unavailable", times: int.MaxValue);
        var ran = await RunWithoutPausesAsync(Propose);
        Assert.Equal((ExitCode.TimedOut, ""), (ran.Code, ran.Output));
        Assert.Contains("is saved and takes effect", ran.Error);
    }

    [Fact]
    public async Task A_halt_does_not_wait_and_names_the_direct_way()
    {
        Refuse("/governance/halt", "ledger_unavailable", times: 1);
        var ran = await Cli.RunAsync("halt", "--yes", "--reason", "x", "--as", "bob");
        Assert.Equal((ExitCode.TimedOut, 1), (ran.Code, _posts));
        Assert.Contains("--direct", ran.Error);
    }

    private void Refuse(string path, string code, int times) => Server.Instead = request => request.Method == "POST" && request.Path == path && ++_posts <= times
        ? Results.Problem("1 of 3 nodes cosigned; 2 are needed.", statusCode: 503, extensions: new Dictionary<string, object?> { ["code"] = code }) : null;
}
