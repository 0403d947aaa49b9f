using System.Text.Json.Nodes;
using Mesh.Accounts.Keys;
using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Features.Detached;
using Mesh.Features.Requests.Running;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Features.Requests;
using Router.Api.Tests.State;
using static Router.Api.Tests.Detached.AnswerCalls;

namespace Router.Api.Tests.Detached;

public sealed class DetachedResponseTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly ScriptedLoop _loop = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task A_background_response_returns_at_once_and_is_polled_and_continued()
    {
        await using var router = await StartAsync();
        var goOn = _loop.Hold();
        // Its connection must be free for the next request.
        using var client = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1 }) { BaseAddress = router.Address };
        var path = await client.CreateAsync();
        await client.ListedAsync();
        Assert.Equal("in_progress", (string?)(await client.GetAsync(path).JsonAsync())["status"]);
        Assert.Equal(1, (int)(await client.GetAsync("/mesh/demand").JsonAsync())["requests"]!);
        goOn.SetResult();
        var response = await client.EndOfAsync(path);
        Assert.Equal(("completed", _loop.Answer), ((string?)response["status"], (string?)response["output"]![0]!["content"]![0]!["text"]));
        Assert.Equal("completed", (string?)(await client.PostAsync($"{path}/cancel", null).JsonAsync())["status"]);
        await Signals.UntilAsync(async () => (await client.RecordsAsync()).Requests.Count > 0, "it has a record");
        Assert.Equal((string?)response["id"], Assert.Single((await client.RecordsAsync()).Requests).Id);
        await router.AskAsync(Responses, new { model = "alpha", input = "More", previous_response_id = (string?)response["id"] });
        Assert.Contains(_loop.Answer, ScriptedWorkers.Tokenizer.Decode(_loop.Requests[^1].Prompt.Span));
    }

    [Fact]
    public async Task A_stream_goes_on_behind_the_last_event_that_its_client_had()
    {
        await using var router = await StartAsync();
        var goOn = _loop.Hold();
        var first = await router.Client.OpenAsync(Responses, new { model = "alpha", input = "Hi", background = true, stream = true }).EventsAsync("output_text.delta");
        var path = $"{Responses}/{JsonNode.Parse(first[0])!["response"]!["id"]}";
        var rest = router.Client.OpenAsync($"{path}?stream=true&starting_after={first.Count - 1}");
        await rest;
        goOn.SetResult();
        string[] all = [.. first, .. await rest.EventsAsync()];
        Assert.Equal(_loop.Answer, TextOf(all));
        Assert.Contains("response.completed", all[^1]);
        await router.Services.GetRequiredService<OwnAnswers>().FlushAsync(default);
        Assert.Equal(all, await router.Client.OpenAsync($"{path}?stream=true").EventsAsync());
        Assert.Empty(await router.Client.OpenAsync($"{path}?stream=true&starting_after=999").EventsAsync());
        await router.Client.GetAsync($"{path}?stream=true&starting_after=x").CodeAsync(400);
    }

    [Fact]
    public async Task A_response_is_queued_while_its_model_loads()
    {
        await using var router = await StartAsync();
        await router.PutAsync("alpha", ExpertState.Loading);
        var path = await router.Client.CreateAsync();
        Assert.Equal("queued", (string?)(await router.Client.GetAsync(path).JsonAsync())["status"]);
        await router.PutAsync("alpha", ExpertState.Ready);
        Assert.Equal(_loop.Answer, TextOf(await router.Client.OpenAsync($"{path}?stream=true").EventsAsync()));
    }

    [Fact]
    public async Task Cancelling_stops_the_work_and_can_be_repeated_and_deleting_leaves_nothing()
    {
        await using var router = await StartAsync();
        _loop.Hold();
        var path = await router.Client.CreateAsync();
        await router.Client.ListedAsync();
        for (var i = 0; i < 2; i++)
            Assert.Equal(("cancelled", null), OutcomeOf(await router.Client.PostAsync($"{path}/cancel", null).JsonAsync()));
        await _loop.AbandonedAsync();
        var events = await router.Client.OpenAsync($"{path}?stream=true").EventsAsync();
        Assert.StartsWith(TextOf(events), _loop.Answer);
        Assert.Equal(("cancelled", null), OutcomeOf(JsonNode.Parse(events[^1])!["response"]!));
        await router.Client.DeleteAsync(path).JsonAsync();
        await router.Client.GetAsync(path).CodeAsync(404);
        await router.Client.GetAsync($"{path}?stream=true").CodeAsync(404);
    }

    [Fact]
    public async Task A_bad_request_is_refused_at_once_with_its_status()
    {
        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:Data={_data.Path}");
        Assert.Equal("context_length_exceeded", await router.Client.PostInBackgroundAsync(string.Join(' ', Enumerable.Range(0, 1000))).CodeAsync(400));
        await router.Client.PostAsJsonAsync(Responses, new { model = "none", input = "Hi", background = true }).CodeAsync(404);
        await router.Client.PostAsJsonAsync(MemoryCalls.Chat, new { messages = new[] { MemoryCalls.Turn("user", "Hi") }, mesh = new { detach = true } }).CodeAsync(400);
        Assert.Empty(await router.Store.OwnersAsync("answers"));
    }

    [Fact]
    public async Task An_admin_and_a_halt_end_it_as_any_request()
    {
        await using var router = await StartAsync();
        _loop.Hold();
        var path = await router.Client.CreateAsync();
        await router.Client.CancelAsync((await router.Client.ListedAsync()).UniqueId).JsonAsync();
        Assert.Equal("An admin cancelled this request.", (string?)(await router.Client.EndOfAsync(path))["error"]!["message"]);
        path = await router.Client.CreateAsync();
        await router.Client.ListedAsync();
        await router.Node.HaltAsync("halt", default);
        Assert.Equal(("failed", "mesh_halted"), OutcomeOf(await router.Client.EndOfAsync(path)));
    }

    [Fact]
    public async Task It_works_through_a_door_until_the_machine_is_revoked()
    {
        await using var router = await StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        var path = await line.Client.CreateAsync();
        Assert.Equal(_loop.Answer, TextOf(await line.Client.OpenAsync($"{path}?stream=true").EventsAsync()));
        await router.Client.GetAsync(path).CodeAsync(404);
        _loop.Hold();
        await line.Client.CreateAsync();
        await router.Client.ListedAsync();
        router.Node.Configuration = router.Node.Configuration! with { Machines = [] };
        await _loop.AbandonedAsync();
    }

    [Fact]
    public async Task It_is_its_users_alone_counts_for_their_usage_and_goes_with_their_data()
    {
        var keys = new ApiKeyFile(Path.Combine(_data.Path, "keys"));
        var (ann, admin) = (keys.Add("ann", ApiKeyRole.User), keys.Add("admin", ApiKeyRole.Admin));
        await using var router = await StartAsync(null, $"--{ApiKeys.FileSetting}={Path.Combine(_data.Path, "keys")}");
        var done = await router.As(ann).CreateAsync();
        await router.Client.OpenAsync($"{done}?stream=true").EventsAsync();
        Assert.Contains("alpha", await router.Client.GetStringAsync("/mesh/usage"));
        _loop.Hold();
        using var chat = await router.Client.OpenAsync(MemoryCalls.Chat, Chat());
        foreach (var path in new[] { done, await router.Client.CreateAsync(), PathOf(chat) })
        {
            await router.As(admin).GetAsync(path).CodeAsync(404);
            await router.Client.GetAsync($"{path}?stream=true").CodeAsync(404);
            await router.Client.PostAsync($"{path}/cancel", null).CodeAsync(404);
            await router.Client.DeleteAsync(path).CodeAsync(404);
        }
        var data = router.Services.GetRequiredService<UserData>();
        string[] ids = [Assert.Single(await data.ListOwnersAsync(default))];
        Assert.Equal(3, (await data.ExportAsync("answers", ids, default).ToListAsync()).DistinctBy(part => part.GetProperty("id").GetString()).Count());
        await router.Services.GetRequiredService<UserRequests>().EndAsync(ids, default);
        Assert.Equal(3, (await data.DeleteAsync(ids, default))["answers"]);
        await Signals.UntilAsync(async () => (await router.Client.RunningAsync()).Requests.Count == 0, "nothing runs");
        Assert.Empty(await data.ListOwnersAsync(default));
    }

    [Fact]
    public async Task Nothing_follows_the_last_event()
    {
        await using var router = await StartAsync(null);
        var path = await router.Client.CreateAsync();
        var events = await router.Client.OpenAsync($"{path}?stream=true").EventsAsync();
        using var rest = await router.Client.GetAsync($"{path}?stream=true&starting_after={events.Count - 1}");
        Assert.Equal(("text/event-stream", ""), (rest.Content.Headers.ContentType?.MediaType, await rest.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task It_obeys_its_keys_models_and_spends_its_budget()
    {
        var keys = new ApiKeyFile(Path.Combine(_data.Path, "keys"));
        var ann = keys.Add("ann", limits: new(["alpha"], TokensPerDay: 1));
        await using var router = await StartAsync(null, $"--{ApiKeys.FileSetting}={keys.FilePath}");
        Assert.Equal("model_not_found", await FailureAsync("beta"));
        await router.Client.EndOfAsync(await router.Client.CreateAsync());
        Assert.Equal("insufficient_quota", await FailureAsync("alpha"));

        // A refusal that comes late fails the response instead.
        async Task<string?> FailureAsync(string model)
        {
            using var response = await router.As(ann).PostAsJsonAsync("/v1/responses", new { model, input = "Hi", background = true });
            var body = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
            return (string?)(response.IsSuccessStatusCode ? await router.Client.EndOfAsync($"/v1/responses/{body["id"]}") : body)["error"]?["code"];
        }
    }

    [Fact]
    public async Task Stored_events_have_no_copy_of_a_memory()
    {
        await using var router = await StartAsync();
        await router.Client.RememberAsync();
        var live = await router.Client.OpenAsync(Responses, new { model = "mesh", input = MemoryCalls.Question, background = true, stream = true }).EventsAsync();
        Assert.Contains(MemoryCalls.Secret, live[^1]);
        await router.Services.GetRequiredService<OwnAnswers>().FlushAsync(default);
        var stored = await router.Client.OpenAsync($"{Responses}/{JsonNode.Parse(live[0])!["response"]!["id"]}?stream=true").EventsAsync();
        Assert.Equal(_loop.Answer, TextOf(stored));
        Assert.DoesNotContain(MemoryCalls.Secret, string.Concat(stored));
    }

    [Fact]
    public async Task A_user_has_only_so_many_and_a_further_chat_ends_with_its_client()
    {
        await using var router = await StartAsync(new() { MaxRunning = 1 });
        var goOn = _loop.Hold();
        await router.Client.CreateAsync();
        await router.Client.PostInBackgroundAsync().CodeAsync(429);
        using (var chat = await router.Client.OpenAsync(MemoryCalls.Chat, Chat()))
            Assert.False(chat.EnsureSuccessStatusCode().Headers.Contains(DetachedAnswer.Header));
        await _loop.AbandonedAsync();
        goOn.SetResult();
    }

    [Theory, InlineData("answer_too_large"), InlineData("answer_too_long")]
    public async Task An_answer_fails_at_its_limits(string code)
    {
        await using var router = await StartAsync(code == "answer_too_large" ? new() { MaxAnswerBytes = 2000 } : new() { MaxDuration = TimeSpan.Zero });
        _loop.Hold();
        var path = await router.Client.CreateAsync();
        router.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(("failed", code), OutcomeOf(await router.Client.EndOfAsync(path)));
    }

    [Fact]
    public async Task A_router_that_stops_finishes_it_within_the_grace_and_its_successor_serves_it()
    {
        var (router, goOn) = (await StartAsync(null, "--Mesh:Router:ShutdownGrace=00:01:00"), _loop.Hold());
        var path = await router.Client.CreateAsync();
        await router.Client.ListedAsync();
        router.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(goOn.SetResult);
        await router.DisposeAsync();
        await using var next = await StartAsync();
        Assert.Equal(_loop.Answer, TextOf(await next.Client.OpenAsync($"{path}?stream=true").EventsAsync()));
    }

    [Fact]
    public async Task Without_its_store_a_router_refuses_a_background_response_and_still_serves_a_chat_again()
    {
        await using var router = await StartAsync();
        await router.Store.ChangeAsync("DROP TABLE answers");
        var goOn = _loop.Hold();
        Assert.Equal("state_unavailable", await router.Client.PostInBackgroundAsync().CodeAsync(503));
        var chat = router.Client.OpenAsync(MemoryCalls.Chat, Chat());
        var (path, first) = (PathOf(await chat), await chat.EventsAsync("assistant"));
        goOn.SetResult();
        Assert.Equal(_loop.Answer, ChatTextOf([.. first, .. await router.Client.OpenAsync($"{path}?starting_after={first.Count - 1}").EventsAsync()]));
    }

    private Task<RouterHost> StartAsync(AnswerLimits? limits = null, params string[] settings) => RouterHost.StartAsync(
        _loop, builder => builder.Services.AddSingleton(limits ?? new()), [$"--Mesh:Data={_data.Path}", "--Mesh:Router:ShutdownGrace=00:00:00", .. settings]);
}
