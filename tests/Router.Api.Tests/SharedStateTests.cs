using System.Text.Json.Nodes;
using Mesh.Accounts.Keys;
using Mesh.Accounts.Limits;
using Mesh.Contracts.Observations;
using Mesh.Features;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Requests.Observing;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Router.Api.Http.Security;
using Router.Api.Tests.Features.Labels;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Features.Owner;
using Router.Api.Tests.Features.Requests;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedStateTests(PostgresServer server)
{
    private const string Feedback = "/mesh/feedback", Models = "/v1/models";

    private static readonly string Answer = new ScriptedLoop().Answer;
    private static readonly object External = new { label = "external" };

    [SkippableFact]
    public async Task Each_router_shows_the_records_and_refusals_of_all()
    {
        await using var routers = await CreateAsync();
        var one = await routers.StartAsync("one");
        var id = (await one.Client.ChatAsync()).Id;
        await one.PostAsync(Chat, "{").CodeAsync(400);
        await RoundAsync<SharedAccess>(one);
        await routers.StopAsync(one);

        var two = await routers.StartAsync("two");
        await two.Client.ChatAsync();
        Assert.Single((await two.Client.RecordsAsync($"id={id}")).Requests);
        Assert.Contains(id, await two.Client.GetStringAsync($"/mesh/why?id={id}"));
        var seen = (await two.Client.GetFromJsonAsync("/mesh/observations", ObservationJson.Default.RouterObservations))!;
        Assert.Equal(2, seen.Traffic.Completions);
        Assert.Equal(SecurityEventKind.BadRequest, Assert.Single(seen.Security).Kind);
        Assert.False(Directory.Exists(Path.Combine(routers.FolderOf("one"), "requests")));
    }

    [SkippableFact]
    public async Task Limits_are_sums_over_routers_and_own_counts_while_the_database_is_down()
    {
        using var keys = new TemporaryKeys();
        string[] settings =
            [$"--Mesh:ApiKeysFile={keys.File}", "--Mesh:Router:RequestsPerMinute=3", "--Mesh:Router:WrongKeysPerMinute=3", TestRouter.SameDate];
        await using var routers = await CreateAsync();
        var (one, two) = (await routers.StartAsync("one", settings), await routers.StartAsync("two", settings));
        Assert.Equal([200, 200, 401, 401], await TryAsync(one));
        await RoundAsync<SharedCounts>(one);
        await RoundAsync<SharedCounts>(two);
        Assert.Equal([200, 429, 401, 429], await TryAsync(two));

        await routers.Database.CloseAsync();
        await RoundAsync<SharedCounts>(two, succeeds: false);
        Assert.Equal([200, 200, 401, 401], await TryAsync(two));
        Assert.Equal([429, 429, 429, 429], await TryAsync(two));

        async Task<List<int>> TryAsync(RouterHost router)
        {
            var statuses = new List<int>();
            foreach (var key in new[] { keys.Key, keys.Key, "wrong", "wrong" })
            {
                using var response = await router.As(key).GetAsync(Models);
                statuses.Add((int)response.StatusCode);
            }
            return statuses;
        }
    }

    [SkippableFact]
    public async Task An_answer_keeps_its_label_at_another_router_and_is_blocked_there()
    {
        await using var routers = await CreateAsync();
        var (one, two) = (await routers.StartAsync("one"), await routers.StartAsync("two"));
        var id = (await AskAsync(one, "Read this.", External)).Id;
        Assert.Equal("external", (await GoOnAsync(two, "Read this.")).Label);
        Assert.Equal("derived", (await GoOnAsync(two, "Something else.")).Label);

        Assert.True(LabelHost.LabelsOf(one).Quarantine(id, "It cheated."));
        await RoundAsync<JournalWriter>(one);
        Assert.Contains("It cheated.", (await two.Client.CallAsync("/mesh/labels", new { completions = new[] { id } })).Text);
        foreach (var router in new[] { two, await routers.StartAsync("later") })
            Assert.Contains("It cheated.", await (await router.Client.PostAsJsonAsync(Chat, NextTurn("Read this."))).Content.ReadAsStringAsync());
    }

    [SkippableFact]
    public async Task A_later_turn_stays_private_at_another_router_even_if_the_memory_is_gone()
    {
        await using var routers = await CreateAsync();
        var (one, two) = (await routers.StartAsync("one"), await routers.StartAsync("two"));
        await one.Client.RememberAsync();
        var first = await AskAsync(one, Question);
        Assert.NotNull(first.Used);
        await one.Client.ForgetAsync("?all=true");

        Assert.Equal((true, true), PrivacyOf(two, (await GoOnAsync(two, Question)).Id));
        Assert.Equal((false, false), PrivacyOf(two, (await GoOnAsync(two, "Something else.")).Id));
        await two.Client.CallAsync(Feedback, new { completion_id = first.Id, vote = "up", answer = Correction });
        Assert.DoesNotContain(Secret, await two.Client.GetStringAsync(Feedback));
        Assert.Equal(0, await routers.Database.CountAsync("router_journal WHERE entry LIKE '%billing%'"));
    }

    [SkippableFact]
    public async Task Another_router_puts_a_memory_before_the_same_question_however_early_that_is()
    {
        await using var routers = await CreateAsync();
        var one = await routers.StartAsync("one");
        await one.Client.RememberAsync();
        await AskAsync(one, Question);
        var two = await routers.StartAsync("two");
        var later = Enumerable.Range(0, 7).SelectMany(i => new[] { Turn("assistant", Answer), Turn("user", $"And {i}?") });
        await two.Client.CallAsync(Chat, new { messages = later.Prepend(Turn("user", Question)), max_tokens = 1 });
        Assert.Contains(Secret, ScriptedWorkers.Tokenizer.Decode(routers.LoopOf(two).Requests[^1].Prompt.Span));
    }

    [SkippableFact]
    public async Task Ratings_are_given_read_and_deleted_through_any_router()
    {
        using var keys = new TemporaryKeys();
        var ben = new ApiKeyFile(keys.File).Add("ben");
        string[] settings = [$"--Mesh:ApiKeysFile={keys.File}", "--Mesh:Router:ObserveTexts=true"];
        await using var routers = await CreateAsync();
        var (one, two) = (await routers.StartAsync("one", settings), await routers.StartAsync("two", settings));
        one.As(ben);
        var (open, home) = ((await AskAsync(one, "Hi")).Id, (await AskAsync(one, "Hi", new { own_machines = true })).Id);
        await two.As(ben).CallAsync(Feedback, new { completion_id = home, vote = "up", comment = "For home." });
        await two.As(keys.Key).CallAsync(Feedback, new { completion_id = open, vote = "down", comment = "For\0all." });
        Assert.Contains("For home.", await one.Client.GetStringAsync(Feedback));
        Assert.DoesNotContain(open, await one.Client.GetStringAsync(Feedback));

        var seen = (await one.As(keys.Key).GetFromJsonAsync("/mesh/observations", ObservationJson.Default.RouterObservations))!;
        Assert.Equal(["For\0all.", null], seen.Feedback.Select(rating => rating.Comment));
        (await one.As(ben).DeleteAsync("/mesh/learning/feedback")).EnsureSuccessStatusCode();
        Assert.Equal(open, (string?)JsonNode.Parse(await two.Client.GetStringAsync($"{Feedback}?all=true"))!["completion_id"]);
    }

    [SkippableFact]
    public async Task A_lone_routers_labels_ratings_and_first_keys_reach_all_routers()
    {
        using var keys = new TemporaryKeys();
        var setting = $"--Mesh:ApiKeysFile={keys.File}";
        await using var routers = await CreateAsync();
        await using (var lone = await RouterHost.StartAsync(settings: [setting, $"--Mesh:Data={routers.FolderOf("old")}"]))
        {
            lone.As(keys.Key);
            await lone.Client.CallAsync(Feedback, new { completion_id = (await AskAsync(lone, "Read this.", External)).Id, vote = "up" });
        }
        var later = new ApiKeyFile(keys.File).Add("later");
        await RoundAsync<SharedFirstKeys>(await routers.StartAsync("old", setting));
        await Eventually.HoldsAsync(() => Directory.GetFiles(routers.FolderOf("old"), "*.jsonl") is []);

        var fresh = await routers.StartAsync("new", setting);
        Assert.Contains("\"up\"", await fresh.As(keys.Key).GetStringAsync(Feedback));
        Assert.Equal("external", (await GoOnAsync(fresh, "Read this.")).Label);
        await RoundAsync<SharedFirstKeys>(fresh);
        var known = fresh.Services.GetRequiredService<ApiKeys>();
        Assert.Equal([false, true], new[] { keys.Key, later }.Select(key => known.CallerOf(known.Find(key)!).OldNames is []));
    }

    [SkippableFact]
    public async Task Without_the_database_answers_go_on_and_an_unknown_history_is_external_and_private()
    {
        await using var routers = await CreateAsync();
        var one = await routers.StartAsync("one");
        var (running, goOn) = (new TaskCompletionSource(), new TaskCompletionSource());
        routers.LoopOf(one).Before = (_, stop) =>
        {
            running.TrySetResult();
            return goOn.Task.WaitAsync(stop);
        };
        var answer = AskAsync(one, "Read this.", External);
        await await Task.WhenAny(running.Task, answer);
        await routers.Database.CloseAsync();
        goOn.SetResult();
        Assert.Contains(Answer, (await answer).Text);

        Assert.Equal("derived", (await AskAsync(one, "Hi")).Label);
        Assert.Equal("derived", (await GoOnAsync(one, "Hi")).Label);
        var unknown = await GoOnAsync(one, "Asked elsewhere.");
        Assert.Equal(("external", (true, true)), (unknown.Label, PrivacyOf(one, unknown.Id)));
        Assert.Equal("records_unavailable", await one.Client.GetAsync("/mesh/requests").CodeAsync(503));
        Assert.Equal("state_unavailable", await one.Client.PostAsJsonAsync(Feedback, new { completion_id = unknown.Id, vote = "up" }).CodeAsync(503));

        await routers.Database.OpenAsync();
        await routers.StopAsync(one);
        var two = await routers.StartAsync("two");
        Assert.Equal(4, (await two.Client.RecordsAsync()).Total);
        Assert.Equal("external", (await GoOnAsync(two, "Read this.")).Label);
    }

    [SkippableFact]
    public async Task A_database_that_hangs_stops_no_answer()
    {
        await using var routers = await CreateAsync();
        var router = await routers.StartAsync("one");
        await using var blocker = new NpgsqlConnection($"{routers.Database.ConnectionString};Pooling=false");
        await blocker.OpenAsync();
        await using var locks = new NpgsqlCommand("BEGIN; LOCK router_notes; LOCK router_journal; LOCK request_counter", blocker);
        await locks.ExecuteNonQueryAsync();
        Assert.Equal("external", (await GoOnAsync(router, "Asked elsewhere.")).Label);
        Assert.Equal("derived", (await AskAsync(router, "Hi")).Label);
    }

    [SkippableFact]
    public async Task A_router_that_starts_without_the_database_answers_and_writes_later()
    {
        await using var routers = await CreateAsync();
        await routers.Database.CloseAsync();
        var router = await routers.StartAsync("one");
        Assert.Equal("derived", (await AskAsync(router, "Hi")).Label);
        await routers.Database.OpenAsync();
        await Eventually.AnswersAsync(async () => (await router.Client.RecordsAsync()).Total == 1, "the record is written");
    }

    [SkippableFact]
    public async Task The_owners_session_and_changes_to_keys_hold_on_every_router()
    {
        await using var routers = await CreateAsync();
        using var one = new OwnedRouter { Shared = routers.Database.ConnectionString };
        using var two = new OwnedRouter { Shared = one.Shared, Ada = one.Ada };
        await Task.WhenAll(one.InitializeAsync(), two.InitializeAsync());
        await using RouterHost first = one.Router, second = two.Router;
        var secret = (await one.SendAsync("POST /mesh/owner/session", new { link = one.NewLink() })).Body.GetProperty("secret").GetString()!;
        var session = $"{OwnerSessions.Header}: {secret}";
        Assert.Equal(200, await two.StatusAsync("GET /mesh/owner/keys", null, session));
        Assert.DoesNotContain(secret, string.Concat(await first.Database.TextsAsync("SELECT name || body FROM entries")));

        var key = $"x-api-key: {(await two.SendAsync("POST /mesh/owner/keys", new { name = "new" }, session)).Body.GetProperty("key")}";
        Assert.Equal(400, await one.StatusAsync("POST /mesh/owner/keys", new { name = "new" }, session));
        await RoundAsync<SharedKeys>(first);
        Assert.Equal(200, await one.StatusAsync($"GET {Models}/beta", null, key));
        Assert.Equal(204, await one.StatusAsync("PUT /mesh/owner/keys/limits?name=new", new { models = new List<string> { "alpha" } }, session));
        Assert.Equal(409, await one.StatusAsync("PUT /mesh/owner/keys/limits?name=phone", new { }, session));
        await RoundAsync<SharedKeys>(second);
        Assert.Equal(404, await two.StatusAsync($"GET {Models}/beta", null, key));
        foreach (var name in new[] { "new", "phone" })
            Assert.Equal(204, await two.StatusAsync($"DELETE /mesh/owner/keys?name={name}", null, session));
        await RoundAsync<SharedKeys>(first);
        Assert.Equal(401, await one.StatusAsync($"GET {Models}", null, key));
        Assert.Equal(401, await two.StatusAsync($"GET {Models}", null, $"x-api-key: {two.UserKey}"));

        await routers.Database.CloseAsync();
        Assert.Equal(503, await two.StatusAsync($"GET {Models}", null, session));
        await routers.Database.OpenAsync();
        await Eventually.HoldsAsync(() => first.Database.Fault is null && second.Database.Fault is null);
        Assert.Equal(204, await two.StatusAsync("DELETE /mesh/owner/session", null, session));
        Assert.Equal(401, await one.StatusAsync($"GET {Models}", null, session));
    }

    [Fact]
    public async Task Without_the_setting_nothing_is_shared()
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Null(router.Services.GetService<SharedDatabase>());
        // These also serve a lone router.
        Assert.Equal(
            ["Budgets", "ChatWatch", "DecisionLog", "FirstServers", "Housekeeping", "JournalWriter", "OwnAnswers",
                "RequestStore", "SharedJournal", "UserDirectory"],
            router.Services.GetServices<IHostedService>().OfType<SharedLoop>().Select(loop => loop.GetType().Name).Order());
    }

    private static async Task RoundAsync<T>(RouterHost router, bool succeeds = true) where T : SharedLoop =>
        Assert.Equal(succeeds, await router.Services.GetRequiredService<T>().RunRoundAsync(TimeSpan.FromMinutes(2), default));

    private static Task<Answered> AskAsync(RouterHost router, string question, object? mesh = null) =>
        router.Client.CallAsync(Chat, new { messages = new[] { Turn("user", question) }, mesh });

    private static object NextTurn(string question) =>
        new { messages = new[] { Turn("user", question), Turn("assistant", Answer), Turn("user", "Sure?") } };

    private static Task<Answered> GoOnAsync(RouterHost router, string question) => router.Client.CallAsync(Chat, NextTurn(question));

    private static (bool IsPrivate, bool StaysHome) PrivacyOf(RouterHost router, string id) => (
        router.Services.GetRequiredService<RecentAnswers>().Find(new("anybody:"), id)!.IsPrivate,
        router.Services.GetRequiredService<HomeAnswers>().Contains(id));

    private async Task<SharedRouters> CreateAsync() => new(await server.CreateAsync());
}
