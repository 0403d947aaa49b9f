using System.Text.Json;
using Mesh.Governance.State;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Keys;

public sealed class OwnerTests : ServedTests
{
    private const string Minor = "propose ensemble --k 3 --reason x", Major = "propose alone off --reason x";

    private protected override Task<GovernanceServer> StartAsync() => DevelopmentAsync();

    [Theory]
    [InlineData(Minor, "approve", "ben cleo", ProposalStatus.Approved)]
    [InlineData(Major, "approve", "ben cleo", ProposalStatus.Approved)]
    [InlineData(Minor + " --as agent", "approve", "ada ben", ProposalStatus.Approved)]
    [InlineData(Minor, "reject", "ben", ProposalStatus.Rejected)]
    [InlineData(Major, "reject", "ben", ProposalStatus.Rejected)]
    [InlineData(Minor + " --as agent", "reject", "ada ben", ProposalStatus.Rejected)]
    public async Task One_command_casts_as_many_votes_as_decide(string proposal, string verb, string voters, ProposalStatus status)
    {
        var hash = (await RunAsync(proposal)).Line;
        Assert.Contains(hash[..8], (await RunAsync("waiting")).Output);
        Assert.Equal(1, JsonElement.Parse((await RunAsync($"{verb} {hash[..8]} --reason x --json")).Output).GetArrayLength());
        await Mesh.CarryOnAsync(hash);
        Assert.Equal((voters, status), (VotersOf(hash), Mesh.State.Find(hash).Status));
        Assert.Equal("[]", (await RunAsync("waiting --json")).Line);
    }

    [Fact]
    public async Task A_named_member_casts_one_vote_and_the_owner_only_the_missing_ones()
    {
        var hash = (await RunAsync($"{Minor} --as agent")).Line;
        await RunAsync($"approve {hash} --as cleo");
        Assert.Equal("cleo", VotersOf(hash));
        await RunAsync($"approve {hash}");
        Assert.Contains("already approved", (await RunAsync($"approve {hash}")).Error);
        await RunAsync($"reject {hash} --reason x", ExitCode.Refused);
        Assert.Equal("ada cleo", VotersOf(hash));
    }

    [Fact]
    public async Task A_key_file_casts_one_vote()
    {
        var hash = (await RunAsync(Minor)).Line;
        await Cli.RunAsync("approve", hash, "--key", Path.Combine(Mesh.Data, "governance", "members", "cleo.key"));
        Assert.Equal("cleo", VotersOf(hash));
    }

    [Fact]
    public async Task In_a_terminal_a_proposal_names_the_next_command_which_asks_once()
    {
        var proposed = await Cli.RunAsync([], Minor.Split(' '));
        Assert.Contains($"mesh approve {proposed.Line[..8]}", proposed.Error);
        await Cli.RunAsync(["n"], ["approve", proposed.Line]);
        Assert.Empty(VotersOf(proposed.Line));
        await Cli.RunAsync(["y"], ["approve", proposed.Line]);
        Assert.Equal("ben cleo", VotersOf(proposed.Line));
    }

    [Fact]
    public async Task The_owner_does_not_vote_for_a_member_who_was_added()
    {
        var added = (await RunAsync($"member add zoe --key {(await RunAsync("keys new zoe")).Line} --role approver --reason x")).Line;
        await RunAsync($"approve {added}");
        await Mesh.CarryOnAsync(added);
        await Mesh.CarryOnAsync(added);
        var hash = (await RunAsync(Major)).Line;
        Assert.Contains("still waits for zoe", (await RunAsync($"approve {hash}")).Error);
        Assert.Equal(("ben cleo", "[]"), (VotersOf(hash), (await RunAsync("waiting --json")).Line));
    }

    [Fact]
    public async Task A_proposal_is_withdrawn_as_its_proposer_and_then_takes_no_vote()
    {
        var hash = (await RunAsync($"{Minor} --as agent")).Line;
        await RunAsync($"withdraw {hash}");
        Assert.Contains("withdrawn", (await RunAsync($"approve {hash}", ExitCode.Refused)).Error);
    }

    [Fact]
    public async Task One_command_resumes_whoever_has_halted()
    {
        await RunAsync("halt --reason x");
        await RunAsync("halt --reason x --as ben");
        await RunAsync("resume --reason x --as cleo", ExitCode.Refused);
        Assert.Equal(2, Mesh.State.Halts.Count);
        await RunAsync("resume --reason x");
        Assert.False(Mesh.State.IsHalted);
    }

    [Fact]
    public async Task A_halt_needs_no_answer_from_governance()
    {
        Server.Instead = request => request.Method == "GET" ? Results.StatusCode(503) : null;
        await RunAsync("halt --reason x");
        await RunAsync($"halt --reason x --direct {Server.Url}");
        Assert.Equal("ada", Assert.Single(Server.Halts).Requester);
    }

    [Theory]
    [InlineData("lab", false, false)]
    [InlineData("dev", false, false)]
    [InlineData("lab", false, true)]
    [InlineData("dev", true, true)]
    public async Task Under_another_genesis_a_member_must_be_named(string name, bool isGoverned, bool hasItsKeys)
    {
        await using var other = await DevelopmentAsync(name, isGoverned);
        var hash = (await new CommandLine(other.Url, other.Mesh.Data).RunAsync($"{Minor} --as ada".Split(' '))).Line;
        (Cli.Variables["MESH_URL"], Cli.Variables["Mesh__Data"]) = (other.Url, hasItsKeys ? other.Mesh.Data : Mesh.Data);
        foreach (var line in (string[])[Minor, "waiting", $"approve {hash}", $"reject {hash} --reason x", $"withdraw {hash}",
            $"override {hash} --reason x", "resume --reason x"])
            Assert.Contains("Choose a member with --as", (await RunAsync(line, ExitCode.Usage)).Error);
        // A halt gives the other mesh only a moment to say who it is.
        Cli.Clock = new TestClock();
        Assert.NotEqual(ExitCode.Ok, (await Cli.RunAsync("halt", "--reason", "x")).Code);
        Assert.Equal(2, other.Mesh.Log.Size);
    }

    private static async Task<GovernanceServer> DevelopmentAsync(string name = "dev", bool isGoverned = false) =>
        await GovernanceServer.StartAsync(await GovernedMesh.BeginDevelopmentAsync(name, isGoverned));

    private string VotersOf(string hash) => string.Join(' ', Mesh.State.Find(hash).Votes.Keys.Order());

    private async Task<Ran> RunAsync(string line, int code = ExitCode.Ok)
    {
        var ran = await Cli.RunAsync(line.Split(' '));
        Assert.True(ran.Code == code, $"{line}: {ran}");
        return ran;
    }
}
