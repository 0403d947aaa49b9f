using System.Collections.Concurrent;
using System.Diagnostics;
using Governance.Workflows.Notifications;
using Governance.Workflows.Notifications.Receivers;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Http;

namespace Governance.Workflows.Tests.Notifications;

public sealed class DeliveryTests : NotifyFacts
{
    [Fact]
    public async Task Retries_keep_the_id_and_back_off()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => Inbox.Attempts.Length <= 4 ? 500 : 204);
        await Lab.HaltAsync();
        foreach (var seconds in new[] { 1, 2, 4, 8 })
            Assert.Equal(TimeSpan.FromSeconds(seconds), await Lab.EndPauseAsync());

        Assert.Single(await ToldAsync());
        Assert.Single(Inbox.Attempts.DistinctBy(post => (post.Id, post.Body)));
        Assert.Equal(5, Inbox.Attempts.DistinctBy(post => post.Headers["webhook-timestamp"]).Count());
        await Signals.UntilAsync(() => !Lab.HasPause);
    }

    [Fact]
    public async Task A_restart_loses_nothing_and_repeats_only_what_was_not_confirmed()
    {
        await StartAsync();
        var halt = await Lab.HaltAsync();
        await ToldAsync();
        Inbox.Hang();
        await Lab.ResumeAsync(halt);
        await Lab.ProposeAsync();
        await Signals.UntilAsync(() => Inbox.Attempts.Length == 2);

        Inbox.AnswerWith(_ => 200);
        await StartAsync();
        Assert.Equal(["mesh.halted", "mesh.resumed", "proposal.waiting"], (await ToldAsync()).Select(post => post.Type));
        Assert.Equal(Inbox.Attempts[1].Id, Inbox.Taken[1].Id);
    }

    [Fact]
    public async Task A_hanging_receiver_delays_no_other_and_its_attempt_ends()
    {
        await using var other = await Inbox.StartAsync();
        await Lab.StartAsync(NotifyLab.Webhooks(Inbox.Url, other.Url));
        Inbox.Hang();
        await Lab.ResumeAsync(await Lab.HaltAsync());
        await other.TakenAsync(2);

        await Signals.UntilAsync(() => Inbox.Attempts.Length == 1);
        Lab.Clock.Advance(Receiver.AttemptTimeout);
        await Lab.LoggedAsync("Failed to notify webhook; retrying. It did not answer within 15 s.");
    }

    [Theory]
    [InlineData("120")]
    [InlineData("Mon, 04 Jan 2027 12:02:01 GMT")]
    public async Task Retry_after_is_heeded_also_for_new_messages_and_after_a_restart(string header)
    {
        await StartAsync();
        Inbox.AnswerWith(_ => Inbox.Attempts.Length == 1 ? 429 : 200, ("Retry-After", header));
        var halt = await Lab.HaltAsync();
        await Lab.LoggedAsync("429");
        await Lab.ResumeAsync(halt);
        await StartAsync();

        Assert.Equal(TimeSpan.FromSeconds(119), await Lab.EndPauseAsync());
        Assert.Equal(2, (await ToldAsync()).Length);
        Assert.Equal(3, Inbox.Attempts.Length);
    }

    [Fact]
    public async Task A_redirect_is_a_failure_and_is_not_followed()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => 307, ("Location", $"{Inbox.Url}/elsewhere"));
        Assert.Contains("Redirects are not followed", Assert.Single((await Lab.Notifier.TestAsync(default)).Receivers).Cause);
        Assert.Single(Inbox.Attempts);
    }

    [Fact]
    public async Task Gone_disables_a_receiver_until_a_test_message_arrives()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => 410);
        await Lab.HaltAsync();
        await Lab.LoggedAsync("is disabled");
        Inbox.AnswerWith(_ => 200);
        await StartAsync();
        await Lab.HaltAsync("unheard");

        Lab.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(new ReceiverResult("webhook", true, null), Assert.Single((await Lab.Notifier.TestAsync(default)).Receivers));
        await Lab.HaltAsync("heard");
        var told = await ToldAsync();
        Assert.Equal((2, "mesh.test", "heard"), (told.Length, told[0].Type, told[1].Data("reason")));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(500)]
    public async Task A_message_that_is_always_refused_is_passed_and_then_given_up(int status)
    {
        await StartAsync();
        Inbox.AnswerWith(post => post.Data("reason") == "poison" ? status : 200);
        await Lab.HaltAsync("poison");
        for (var attempt = 1; attempt < 10; attempt++)
            await Lab.EndPauseAsync();
        await Lab.HaltAsync("later");

        Assert.Equal("later", Assert.Single(await ToldAsync()).Data("reason"));
        await Lab.LoggedAsync($"Gave up the message {Inbox.Attempts[0].Id}");
    }

    [Fact]
    public async Task An_old_message_outlasts_the_first_failures_after_a_long_pause()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => Inbox.Attempts.Length <= 3 ? 503 : 200);
        await Lab.HaltAsync();
        await Signals.UntilAsync(() => Lab.HasPause);
        Lab.Clock.Advance(TimeSpan.FromDays(4));
        await Lab.EndPauseAsync();
        await Lab.EndPauseAsync();
        Assert.Single(await ToldAsync());
    }

    [Fact]
    public async Task A_receiver_that_is_always_too_slow_gets_at_most_ten_copies()
    {
        await StartAsync();
        Inbox.Hang();
        await Lab.HaltAsync();
        for (var attempt = 1; attempt <= 10; attempt++)
        {
            if (attempt > 1)
                await Lab.EndPauseAsync();
            await Signals.UntilAsync(() => Inbox.Attempts.Length == attempt);
            Lab.Clock.Advance(Receiver.AttemptTimeout);
        }
        await Lab.LoggedAsync("Gave up the message");
    }

    [Fact]
    public async Task Messages_keep_their_order_through_an_outage()
    {
        var port = Ports.Free(1)[0];
        await Lab.StartAsync(NotifyLab.Webhooks($"http://127.0.0.1:{port}/"));
        Lab.HasQuorum = false;
        await Lab.ResumeAsync(await Lab.HaltAsync());
        Lab.Ledger.OnCommitted(Lab.Ledger.Log.Size);
        for (var attempt = 0; attempt < 12; attempt++)
            await Lab.EndPauseAsync();
        await Signals.UntilAsync(() => Lab.HasPause);

        await using var back = await Inbox.StartAsync(port);
        await Lab.Notifier.TestAsync(default);
        Assert.Equal(["mesh.test", "mesh.halted", "mesh.resumed"], (await back.TakenAsync(3)).Select(post => post.Type));
    }

    [Fact]
    public async Task A_damaged_state_file_stops_nothing()
    {
        await StartAsync();
        File.WriteAllText(Assert.Single(Lab.Files), "{");
        await StartAsync();
        await Lab.HaltAsync();
        Assert.Single(await ToldAsync());
    }

    [Fact]
    public async Task No_log_span_result_or_file_holds_a_secret()
    {
        var spans = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "System.Net.Http",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span => spans.Enqueue(string.Join(' ', span.TagObjects)),
        };
        ActivitySource.AddActivityListener(listener);
        Inbox.Answer = (post, context) =>
        {
            context.Response.StatusCode = 404;
            return context.Response.WriteAsync($"Cannot POST {post.Path}");
        };
        await Lab.StartAsync([.. NotifyLab.Webhooks(Inbox.Url), $"Slack=http://127.0.0.1:{Ports.Free(1)[0]}/{Inbox.Token}"]);
        await Lab.HaltAsync();
        await Lab.LoggedAsync("webhook");
        await Lab.LoggedAsync("slack");

        var results = (await Lab.Notifier.TestAsync(default)).Receivers;
        Assert.Equal("It answered 404 Not Found.", results[0].Cause);
        Assert.StartsWith("Cannot connect", results[1].Cause);
        string[] all = [.. spans, .. results.Select(r => $"{r}"), .. Lab.Log.Collector.GetSnapshot().Select(l => l.Message), .. Lab.Files, .. Lab.Files.Select(File.ReadAllText)];
        Assert.DoesNotContain(all, text => text.Contains(Inbox.Token) || text.Contains(Inbox.Secret[6..]));
    }
}
