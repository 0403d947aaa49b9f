using System.Net;
using Governance.Workflows.Hosting;
using Governance.Workflows.Notifications;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Released;
using Microsoft.Extensions.DependencyInjection;
using ServiceDefaults;
using static Governance.Workflows.Tests.Faults.GovernedMesh;

namespace Governance.Workflows.Tests.Notifications;

public sealed class BatchTests : NotifyFacts
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(Outbox.BatchIntervalMs);

    [Theory, InlineData("completed"), InlineData("failed"), InlineData("expired"), InlineData("cancelled")]
    public async Task A_webhook_has_OpenAIs_type_and_the_batchs_id(string status)
    {
        await StartAsync();
        var size = Lab.Ledger.Log.Size;
        Add(End(1) with { Status = status });

        var post = Assert.Single(await Inbox.TakenAsync(1));
        Assert.Equal(($"batch.{status}", $"msg_0_{status}_batch_1"), (post.Type, post.Id));
        Assert.Equal(
            ["batch_1", "sam", "10", "8", "2", "3725", "0", $"{NotifyLab.PublicUrl}/#requests"],
            new[] { "id", "user", "total", "completed", "failed", "seconds", "left_out", "url" }.Select(post.Data));
        Assert.Equal(size, Lab.Ledger.Log.Size);
    }

    [Fact]
    public async Task People_read_the_user_the_counts_and_the_duration()
    {
        await Lab.StartAsync($"Ntfy={Inbox.Url}");
        Add(End(1) with { User = "sam\nRequests: none" });

        var post = Assert.Single(await Inbox.TakenAsync(1));
        Assert.Equal("[lab] Batch completed: batch_1", post.Headers["x-title"]);
        Assert.Equal(
            ["User: sam Requests: none", "Requests: 8 of 10 completed, 2 failed", "Duration: 01:02:05", $"{NotifyLab.PublicUrl}/#requests"],
            post.Body.Split('\n'));
    }

    [Fact]
    public async Task A_restart_loses_no_batch_and_a_repeat_from_another_router_is_not_delivered()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => 503);
        Add(End(1));
        await Lab.LoggedAsync("503");
        await Lab.StopAsync();
        Inbox.AnswerWith(_ => 200);
        await StartAsync();
        await ToldAsync();

        await StartAsync();
        Add(End(1) with { Router = "routers" });
        Add(End(2));
        Assert.Equal(["batch_1", "batch_2"], (await ToldAsync()).Select(post => post.Data("id")));
        Assert.Equal(Inbox.Attempts[0].Id, Inbox.Taken[0].Id);
    }

    [Fact]
    public async Task A_flood_is_paced_and_counted_and_a_halt_passes_it()
    {
        const int Kept = Outbox.BatchBurst + BatchQueue.MaxWaiting;
        await StartAsync();
        for (var number = 1; number <= Outbox.BatchBurst; number++)
            Add(End(number));
        await ToldAsync();
        for (var number = Outbox.BatchBurst + 1; number <= Kept + 7; number++)
            Add(End(number));
        Add(End(Kept + 7));
        await Lab.HaltAsync();
        Assert.Equal("mesh.halted", (await Inbox.TakenAsync(Outbox.BatchBurst + 1))[Outbox.BatchBurst].Type);

        for (var sent = Outbox.BatchBurst; sent < Kept; sent++)
        {
            await Signals.UntilAsync(() => Lab.Clock.Pauses.Contains(Interval));
            Assert.Equal(sent + 1, Inbox.Attempts.Length);
            Lab.Clock.Advance(Interval);
            await Inbox.TakenAsync(sent + 2);
        }
        Assert.Equal(($"batch_{Kept}", "7"), (Inbox.Taken[^1].Data("id"), Inbox.Taken[^1].Data("left_out")));
        await Signals.UntilAsync(() => !Lab.HasPause);
    }

    [Fact]
    public async Task After_an_outage_a_vote_comes_before_older_batches()
    {
        await StartAsync();
        Inbox.AnswerWith(_ => 503);
        Add(End(1));
        await Lab.LoggedAsync("503");
        Inbox.AnswerWith(_ => 200);
        await Lab.ProposeAsync();
        Assert.Equal(["proposal.waiting", "batch.completed"], (await Inbox.TakenAsync(2)).Select(post => post.Type));
    }

    [Fact]
    public async Task A_state_file_of_format_28_keeps_its_cursor_and_takes_batches()
    {
        await StartAsync();
        await Lab.HaltAsync();
        await ToldAsync();
        await Lab.StopAsync();
        File.WriteAllText(Assert.Single(Lab.Files), """{"since":0,"cursor":1,"settled":[],"not_before":0,"is_disabled":false}""");

        await StartAsync();
        Add(End(1));
        Assert.Equal(["mesh.halted", "mesh.halted", "batch.completed"], (await Inbox.TakenAsync(3)).Select(post => post.Type));
    }

    [Fact]
    public async Task Only_a_router_or_a_fleet_of_routers_may_report_a_batch()
    {
        await StartAsync();
        using var stranger = SigningKey.Create("router");
        var answers = await PostAsync(
            (End(1), stranger), (End(2), People["ada"]), (End(3) with { Router = "ada" }, People["ada"]),
            (End(4) with { Router = "gpus" }, Lab.Gpus), (End(5) with { Mesh = "other" }, Lab.Router),
            (End(6), Lab.Router), (End(7) with { Router = "routers" }, Lab.Routers));

        Assert.Equal([403, 403, 403, 403, 400, 204, 204], answers.Select(status => (int)status));
        Assert.Equal(["batch_6", "batch_7"], (await ToldAsync()).Select(post => post.Data("id")));
    }

    [Fact]
    public async Task A_report_is_acknowledged_only_once_it_is_on_disk()
    {
        await StartAsync();
        var blocker = Directory.CreateDirectory($"{Assert.Single(Lab.Files)}.new");
        Assert.Equal([503, 503], (await PostAsync((End(1), Lab.Router), (End(1), Lab.Router))).Select(status => (int)status));
        await Inbox.TakenAsync(1);

        blocker.Delete();
        Assert.Equal([HttpStatusCode.NoContent], await PostAsync((End(1), Lab.Router)));
        Assert.Equal(["batch_1"], DeliveryState.Read(Lab.Files.Single(file => file.EndsWith(".json")))!.Batches.Seen);
        Assert.Single(await ToldAsync());
    }

    [Fact]
    public async Task Without_receivers_a_report_is_acknowledged_and_leaves_nothing()
    {
        await Lab.StartAsync();
        Assert.Equal([HttpStatusCode.NoContent], await PostAsync((End(1), Lab.Router)));
        Assert.Empty(Lab.Files);
    }

    private BatchEnd End(int number) =>
        new("lab", "router", $"batch_{number}", "completed", "sam", 10, 8, 2, Lab.Clock.GetUtcNow().ToUnixTimeSeconds() - 60, 3725);

    private void Add(BatchEnd end) => Assert.True(Lab.Notifier.Add(new(end)));

    /// <summary>Through governance's routes, and marked as the router marks what it forwards for an admin.</summary>
    private async Task<List<HttpStatusCode>> PostAsync(params (BatchEnd End, SigningKey Key)[] reports)
    {
        using var data = new TemporaryFolder();
        await using var app = DocumentHost.Build(data.Path, builder =>
        {
            builder.AddServiceDefaults();
            builder.AddGovernance();
            builder.Services.AddSingleton(Lab.Ledger).AddSingleton(Lab.Notifier);
        });
        app.MapGovernance();
        await app.StartAsync();
        using var client = new HttpClient { BaseAddress = new(app.Urls.First()), DefaultRequestHeaders = { { AdminMark.Header, "true" } } };
        List<HttpStatusCode> answers = [];
        foreach (var (end, key) in reports)
        {
            using var note = new StringContent(SignedAct.Sign(end, key).Note.ToString());
            answers.Add((await client.PostAsync("/governance/notifications/batches", note)).StatusCode);
        }
        return answers;
    }
}
