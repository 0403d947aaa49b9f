using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;
using Router.Api.Tests.Workers;
using static Router.Api.Tests.Features.Batches.BatchCalls;

namespace Router.Api.Tests.Features.Batches;

/// <summary>What holds for a batch's life on both databases.</summary>
/// <param name="server">Null: SQLite.</param>
public abstract class BatchContract(PostgresServer? server) : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly List<RouterHost> _routers = [];
    private TestDatabase? _postgres;
    private string _admin = "", _ann = "", _bob = "";

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    public Task InitializeAsync()
    {
        (_admin, _ann, _bob) = (Keys.Add("lead", ApiKeyRole.Admin), Keys.Add("ann"), Keys.Add("bob"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        foreach (var router in _routers)
            await router.DisposeAsync();
    }

    public void Dispose()
    {
        _data.Dispose();
        GC.SuppressFinalize(this);
    }

    [SkippableFact]
    public async Task Every_line_is_in_one_file_and_a_refused_body_is_named_before_anything_runs()
    {
        var router = await StartAsync();
        var gate = new Gate(router.Loop);
        // Only its model can tell that the token does not exist.
        var late = Question("late").Replace("\"max_tokens\":4", "\"logit_bias\":{\"999999\":1}");
        var id = await router.Client.SubmitAsync([Question("first"), Line("wrong", new { model = "mesh" }), "", late, Question("last")]);
        var begun = await router.Client.UntilAsync(id, now => (string?)now["status"] == "in_progress");
        Assert.Equal((2, "messages"), ((int)begun["errors"]!["data"]![0]!["line"]!, (string?)begun["errors"]!["data"]![0]!["param"]));
        gate.Open();

        var batch = await router.Client.EndedAsync(id);
        Assert.Equal((4, 2, 2), CountsOf(batch));
        var answers = await router.Client.ResultsAsync(batch);
        Assert.Equal([("first", 1), ("last", 5)], answers.Select(one => ((string)one["custom_id"]!, (int)one["line"]!)));
        Assert.Equal(answers.Sum(one => (long)one["response"]!["body"]!["usage"]!["total_tokens"]!), (long)batch["usage"]!["total_tokens"]!);
        Assert.Equal([(400, "messages"), (400, "logit_bias")], (await router.Client.ResultsAsync(batch, "error"))
            .Select(one => ((int)one["response"]!["status_code"]!, (string)one["response"]!["body"]!["error"]!["param"]!)));
        await Eventually.AnswersAsync(async () => await router.Database.CountAsync("batch_lines") == 0, "its lines are deleted");
    }

    [SkippableFact]
    public async Task A_cancelled_batch_keeps_its_answers_and_names_the_rest()
    {
        var router = await StartAsync();
        var gate = new Gate(router.Loop, passing: 3);
        var id = await router.Client.SubmitAsync(Questions(40));
        await router.Client.UntilAsync(id, now => CountsOf(now).Completed == 3);
        Assert.Equal("batch_not_found", await router.As(_bob).PostAsync($"{BatchesUrl}/{id}/cancel", null).CodeAsync(404));
        Assert.Equal("admin_required", await router.Client.GetAsync($"{BatchesUrl}?all=true").CodeAsync(403));
        var seen = await router.As(_admin).GetStringAsync($"{BatchesUrl}?all=true");
        Assert.True(seen.Contains(id) && !seen.Contains("file-") && !seen.Contains("rows.jsonl"), seen);
        (await router.Client.PostAsync($"{BatchesUrl}/{id}/cancel", null)).EnsureSuccessStatusCode();

        var batch = await router.As(_ann).EndedAsync(id, "cancelled");
        await gate.HoldsAsync(0);
        var (answers, rest) = (await router.Client.ResultsAsync(batch), await router.Client.ResultsAsync(batch, "error"));
        Assert.Equal((40, 3, 37), CountsOf(batch));
        Assert.Equal(Enumerable.Range(1, 40), answers.Concat(rest).Select(one => (int)one["line"]!).Order());
        Assert.All(rest, one => Assert.Equal("batch_cancelled", (string?)one["error"]!["code"]));
    }

    [SkippableFact]
    public async Task After_a_day_a_batch_expires_with_what_it_has_also_in_a_halted_mesh()
    {
        var router = await StartAsync();
        _ = new Gate(router.Loop, passing: 2);
        var id = await router.Client.SubmitAsync(Questions(5));
        await router.Client.UntilAsync(id, now => CountsOf(now).Completed == 2);
        await router.Node.HaltAsync("halt", default);
        router.MoveDate(TimeSpan.FromHours(25));

        var batch = await router.Client.EndedAsync(id, "expired");
        Assert.Equal(2, (await router.Client.ResultsAsync(batch)).Length);
        Assert.Equal(["batch_expired", "batch_expired", "batch_expired"],
            (await router.Client.ResultsAsync(batch, "error")).Select(one => (string?)one["error"]!["code"]));
        Assert.Equal("batch_ended", await router.Client.PostAsync($"{BatchesUrl}/{id}/cancel", null).CodeAsync(409));
    }

    [SkippableFact]
    public async Task A_halt_pauses_a_batch_and_fails_no_line()
    {
        var router = await StartAsync();
        var gate = new Gate(router.Loop, passing: 5);
        var id = await router.Client.SubmitAsync(Questions(40));
        await gate.HoldsAsync(16);
        await router.Node.HaltAsync("halt", default);
        await gate.HoldsAsync(0);
        Assert.Contains("halted", await router.Client.PausedAsync(id));
        gate.Open();
        await router.Node.ResumeAsync("resume", default);
        await router.RunThroughPausesAsync(id);
        await router.Client.AnsweredAsync(id, 40);
    }

    [SkippableFact]
    public async Task After_a_restart_only_the_lines_without_a_result_run()
    {
        var first = await StartAsync();
        _ = new Gate(first.Loop, passing: 10);
        var id = await first.Client.SubmitAsync(Questions(40));
        await first.Client.UntilAsync(id, now => CountsOf(now).Completed == 10);
        _routers.Remove(first);
        await first.DisposeAsync();

        var second = await StartAsync();
        await second.RunThroughPausesAsync(id);
        await second.Client.AnsweredAsync(id, 40);
        Assert.Equal(30, second.Loop.Requests.Count);
    }

    [SkippableFact]
    public async Task A_line_that_always_crashes_its_worker_fails_alone()
    {
        var router = await StartAsync();
        router.Loop.Before = (token, _) => token == 4 ? throw new NoExpertException("The worker has died.") : Task.CompletedTask;
        var id = await router.Client.SubmitAsync([Question("short"), Line("long", new { messages = new[] { new { role = "user", content = "Hi" } } })]);
        await router.RunThroughPausesAsync(id);
        var batch = await router.Client.EndedAsync(id);
        Assert.Equal(503, (int)Assert.Single(await router.Client.ResultsAsync(batch, "error"))["response"]!["status_code"]!);
        Assert.Equal(1 + 5, router.Loop.Requests.Count);
    }

    [SkippableFact]
    public async Task Deleting_a_user_ends_their_batch()
    {
        var router = await StartAsync();
        var gate = new Gate(router.Loop);
        await router.Client.SubmitAsync(Questions(40));
        await gate.HoldsAsync(16);
        await router.As(_admin).RemoveAsync("/mesh/users/ann");
        await gate.HoldsAsync(0);
        Assert.Equal((0, 0), (await router.Database.CountAsync("batches"), await router.Database.CountAsync("batch_lines")));
    }

    private protected async Task<RouterHost> StartAsync()
    {
        var database = server is null ? null : _postgres ??= await server.CreateAsync();
        _routers.Add(await RouterHost.StartAsync(new ScriptedWorkers("alpha", "beta"), new ScriptedLoop(),
            $"--Mesh:Data={_data.Path}", $"--Mesh:ApiKeysFile={Keys.FilePath}", $"--Mesh:Database={database?.ConnectionString}"));
        _routers[^1].As(_ann);
        return _routers[^1];
    }
}

[Trait("Suite", "CI")]
public sealed class LoneBatchTests() : BatchContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedBatchTests(PostgresServer server) : BatchContract(server)
{
    [SkippableFact]
    public async Task Routers_share_a_batch_and_the_lines_of_a_frozen_one_are_counted_once()
    {
        var frozen = await StartAsync();
        var gate = new Gate(frozen.Loop);
        var id = await frozen.Client.SubmitAsync(Questions(60));
        await gate.HoldsAsync(16);

        var other = await StartAsync();
        await other.Client.UntilAsync(id, now => CountsOf(now).Completed == 60 - 24);
        var late = new Gate(other.Loop, passing: 8);
        other.MoveDate(TimeSpan.FromMinutes(1));
        await late.HoldsAsync(16);
        gate.Open();
        await other.Client.AnsweredAsync(id, 60);
        await late.HoldsAsync(0);
        Assert.Equal(2, (await other.Client.IdsAsync("/v1/files")).Length);
    }
}
