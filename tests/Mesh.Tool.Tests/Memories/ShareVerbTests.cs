using Mesh.Governance.Operations;
using Mesh.Tool.Corrections;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Memories;

public sealed class ShareVerbTests : ServedTests
{
    private const string Shown = @"Correction: [red]Sam\u001b[2J\nis.";
    private static readonly string Hash = new('a', 64);
    private bool _isOffered;

    [Fact]
    public async Task Voters_read_the_text_or_that_it_is_gone_and_the_ledger_has_only_the_hash()
    {
        var proposal = (await RunAsync("remember", "share", "mem_1", "--as", "eve")).Line;
        Assert.Equal([Hash], Assert.IsType<ShareMemories>(Mesh.State.Find(proposal).Act.Operation).Hashes);
        Assert.DoesNotContain("on call", Mesh.State.Find(proposal).Note);
        Assert.Contains(Shown, (await RunAsync("show", proposal)).Output);
        Assert.Contains(Shown, (await RunAsync("approve", proposal, "--as", "bob")).Error);
        _isOffered = false;
        Assert.Contains(MemoryView.Gone, (await RunAsync("show", proposal)).Output);
    }

    [Fact]
    public async Task An_owner_who_is_no_member_gets_the_command_for_one()
    {
        var command = (await RunAsync("remember", "share", "mem_1")).Line;
        Assert.Empty(Mesh.State.Proposals);
        Assert.Contains(Shown, (await RunAsync(command.Replace("MEMBER", "eve").Split(' ')[1..])).Error);
        Assert.Single(Mesh.State.Proposals);
    }

    [Theory]
    [InlineData(ExitCode.Ok, "share mem_1 --dry-run")]
    [InlineData(ExitCode.Refused, "share mem_1 mem_2 --as eve")]
    [InlineData(ExitCode.Refused, "share HASH --as eve")]
    [InlineData(ExitCode.Refused, "unshare mem_1 --as eve")]
    [InlineData(ExitCode.Refused, "unshare --gone --as eve")]
    [InlineData(ExitCode.Usage, "share mem_1 --as nobody")]
    [InlineData(ExitCode.Usage, "share ../status")]
    [InlineData(ExitCode.Usage, "unshare --as eve")]
    public async Task A_dry_run_or_a_mistake_offers_and_proposes_nothing(int code, string line)
    {
        Assert.Equal(code, (await RunAsync(["remember", .. line.Replace("HASH", Hash).Split(' ')])).Code);
        Assert.False(_isOffered);
        Assert.Empty(Mesh.State.Proposals);
    }

    private Task<Ran> RunAsync(params string[] arguments)
    {
        var memory = Results.Text(MemoryView.Json(new("mem_1", "Who is on call?", "[red]Sam\e[2J\nis.", 1, "trusted", Hash, false, true, false)));
        Server.Instead = request =>
        {
            _isOffered |= request.Path == "/mesh/memories/mem_1/offer";
            return request.Path.StartsWithSegments("/mesh/memories/mem_1") || (_isOffered && request.Path == $"/mesh/memories/offers/{Hash}") ? memory : null;
        };
        return Cli.RunAsync(arguments);
    }
}
