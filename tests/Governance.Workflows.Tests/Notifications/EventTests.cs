using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;

namespace Governance.Workflows.Tests.Notifications;

public sealed class EventTests : NotifyFacts
{
    [Fact]
    public async Task A_waiting_vote_says_what_changes_who_asks_and_until_when()
    {
        await StartAsync();
        var hash = await Lab.ProposeAsync();

        var post = Assert.Single(await ToldAsync());
        Assert.Equal(
            ["proposal.waiting", hash, "voters.alpha: not set → true", "agent", "It is faster.", "2", """["ada","ben","cleo"]""", "2027-01-05T12:00:01Z"],
            [post.Type, .. "proposal change proposer reason needed waiting_for deadline".Split(' ').Select(post.Data)]);
        Assert.Equal(($"{NotifyLab.PublicUrl}/#governance/{hash}", $"mesh approve {hash[..12]}"), (post.Data("url"), post.Data("command")));
    }

    [Fact]
    public async Task Each_outcome_is_told_once()
    {
        await StartAsync();
        await Lab.ApproveAsync(await Lab.ProposeAsync(), Stage.Promoted);
        var rejected = await Lab.ProposeAsync(new SuggestText("Buy a GPU."));
        await Lab.VoteAsync(rejected, VoteChoice.Reject, "ada", "ben", "cleo");
        await Lab.AppendAsync(Drafts.Decision(rejected, Outcome.Rejected));
        var approved = await Lab.ProposeAsync(new SuggestText("Buy two."));
        await Lab.VoteAsync(approved, VoteChoice.Approve, "ada");
        await Lab.AppendAsync(Drafts.Decision(approved, Outcome.Approved));
        var withdrawn = await Lab.ProposeAsync(new SuggestText("Buy three."));
        await Lab.WithdrawAsync(withdrawn);
        await Lab.AppendAsync(Drafts.Decision(withdrawn, Outcome.Withdrawn));
        var failed = await Lab.ProposeAsync(new SetVoters([ExpertId.Parse("beta")]));
        await Lab.VoteAsync(failed, VoteChoice.Approve, "ada", "ben");
        await Lab.AppendAsync(Drafts.Decision(failed, Outcome.Approved));
        await Lab.AppendAsync(Drafts.Report(new("It does not load.", failed, Failed: true), "end"));
        var expired = await Lab.ProposeAsync(new SuggestText("Buy four."), hours: 0.001);
        await ToldAsync();
        Lab.Clock.Advance(TimeSpan.FromSeconds(4));
        await Lab.AppendAsync(Drafts.Decision(expired, Outcome.Expired));

        var told = await ToldAsync();
        Assert.Equal("promoted rejected approved withdrawn failed expired".Split(' ').SelectMany(end => new[] { "proposal.waiting", $"proposal.{end}" }), told.Select(p => p.Type));
        Assert.Equal(told.Length, told.DistinctBy(post => post.Id).Count());
        Assert.StartsWith("Rejected by ada: I tried it.", told[3].Data("cause"));
        Assert.Equal(("text: \"Buy a GPU.\"", "It does not load."), (told[3].Data("change"), told[9].Data("cause")));
    }

    [Fact]
    public async Task A_failed_canary_is_told_with_its_cause()
    {
        await StartAsync();
        var hash = await Lab.ProposeAsync(new SetEnsemble(new() { ["k"] = 1 }));
        await Lab.ApproveAsync(hash, Stage.Canary);
        await Lab.ConfigureAsync(Stage.Undone, hash);
        await Lab.AppendAsync(Drafts.Report(new("More errors.", hash), "end"));
        await Lab.AppendAsync(Drafts.Report(new("All nodes run it.", hash), EntryIds.EffectStep));

        var told = await ToldAsync();
        Assert.Equal(["proposal.waiting", "proposal.rolled_back"], told.Select(post => post.Type));
        Assert.Equal(("More errors.", told[0].Data("change")), (told[1].Data("cause"), told[1].Data("change")));
    }

    [Fact]
    public async Task A_halt_its_rollbacks_and_the_resume_are_told()
    {
        await StartAsync();
        var (promoted, tried) = (await Lab.ProposeAsync(), await Lab.ProposeAsync(new SetEnsemble(new() { ["k"] = 1 })));
        await Lab.ApproveAsync(promoted, Stage.Promoted);
        await Lab.ApproveAsync(tried, Stage.Canary);
        var halt = await Lab.HaltAsync();
        await Lab.ConfigureAsync(Stage.HaltUndo, halt);
        await Lab.AppendAsync(Drafts.Report(new("The canary was cancelled by a halt.", tried), "end"));

        var told = (await ToldAsync())[3..];
        Assert.Equal(["mesh.halted", "proposal.rolled_back", "proposal.rolled_back"], told.Select(post => post.Type));
        Assert.Equal(("ada", "It writes nonsense."), (told[0].Data("requester"), told[0].Data("reason")));
        Assert.Equal((promoted, tried), (told[1].Data("proposal"), told[2].Data("proposal")));
        Assert.All(told[1..], post => Assert.Equal($"Undone by the halt {halt[..12]}.", post.Data("cause")));
        await Lab.ResumeAsync(halt);
        var resumed = (await ToldAsync())[^1];
        Assert.Equal(("mesh.resumed", """["ben","cleo"]"""), (resumed.Type, resumed.Data("signers")));
    }

    [Fact]
    public async Task An_ended_trial_is_a_rollback()
    {
        await StartAsync();
        var trial = await Lab.ProposeAsync(isTrial: true);
        await Lab.ApproveAsync(trial, Stage.Promoted);
        await Lab.ConfigureAsync(Stage.Promoted, await Lab.ProposeAsync(new EndTrial(trial)));

        var told = await ToldAsync();
        Assert.Equal(["proposal.waiting", "proposal.promoted", "proposal.rolled_back"], told.Select(post => post.Type));
        Assert.StartsWith("Its proposer ended the trial", told[2].Data("cause"));
    }

    [Theory]
    [InlineData(24, 4)]
    [InlineData(2, 1)]
    public async Task A_vote_that_still_waits_has_one_reminder_well_before_its_deadline(double hours, double after)
    {
        await StartAsync();
        var (began, hash) = (Lab.Clock.GetUtcNow(), await Lab.ProposeAsync(hours: hours));
        await Lab.VoteAsync(hash, VoteChoice.Approve, "ben");
        await Lab.WithdrawAsync(await Lab.ProposeAsync(hours: hours));
        await ToldAsync();
        while (Lab.Clock.GetUtcNow() < began.AddHours(after))
            await Lab.EndPauseAsync();

        var reminder = (await Inbox.TakenAsync(4))[3];
        Assert.Equal(("proposal.reminder", hash, "1", """["ada","cleo"]"""), (reminder.Type, reminder.Data("proposal"), reminder.Data("approvals"), reminder.Data("waiting_for")));
        Assert.Equal(began.AddHours(after), reminder.Json.GetProperty("timestamp").GetDateTimeOffset());
        await ToldAsync();
        await StartAsync();
        await Lab.HaltAsync();
        Assert.Equal("mesh.halted", Assert.Single((await ToldAsync())[4..]).Type);
    }

    [Fact]
    public async Task A_proposal_that_only_waits_for_its_review_has_no_reminder()
    {
        await Lab.StartAsync();
        var hash = await Lab.ProposeAsync(new SetAlone(true), hours: 48, by: "ada");
        Assert.NotNull(NextReminder());
        await Lab.VoteAsync(hash, VoteChoice.Approve, "ben", "cleo");
        Assert.Equal(ProposalStatus.Open, Lab.Ledger.State.Find(hash).Status);
        Assert.Null(NextReminder());

        long? NextReminder() => Backlog.Of(Lab.Ledger.View, Lab.Ledger.Committed, new(0, 0, []), TimeSpan.FromHours(4), 0).NextReminder;
    }

    [Fact]
    public async Task An_entry_is_told_only_once_it_is_committed()
    {
        await StartAsync();
        Lab.HasQuorum = false;
        await Lab.ProposeAsync();
        await Lab.HaltAsync();
        Lab.Ledger.OnCommitted(Lab.Ledger.Log.Size - 1);
        Assert.Equal("proposal.waiting", Assert.Single(await ToldAsync()).Type);
        Lab.Ledger.OnCommitted(Lab.Ledger.Log.Size);
        Assert.Equal("mesh.halted", (await Inbox.TakenAsync(2))[1].Type);
    }

    [Fact]
    public async Task A_new_receiver_gets_no_history_and_nor_does_one_that_comes_back()
    {
        foreach (var reason in new[] { "first", "second" })
        {
            await Lab.StartAsync();
            await Lab.HaltAsync("unheard");
            Assert.Empty(Lab.Files);
            Assert.False(Lab.HasPause);
            await StartAsync();
            await Lab.HaltAsync(reason);
            await ToldAsync();
        }
        Assert.Equal(["first", "second"], Inbox.Taken.Select(post => post.Data("reason")));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task The_backlog_keeps_only_the_newest_messages()
    {
        await StartAsync();
        Lab.HasQuorum = false;
        for (var number = 0; number < Milestones.MaxCount + 5; number++)
            await Lab.HaltAsync($"{number}");
        Lab.Ledger.OnCommitted(Lab.Ledger.Log.Size);

        Assert.Equal("5", (await Inbox.TakenAsync(1))[0].Data("reason"));
        await Lab.LoggedAsync("The oldest are dropped");
    }
}
