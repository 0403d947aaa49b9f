using System.Text.Json.Nodes;
using Mesh.Accounts.Keys;
using Mesh.Accounts.Users;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Features.Requests;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Users;

public abstract class UserContract : IDisposable
{
    private readonly string _admin, _ann, _bob;

    private protected UserContract() => (_admin, _ann, _bob) = (Keys.Add("lead", ApiKeyRole.Admin), Keys.Add("ann"), Keys.Add("bob"));

    private protected TemporaryFolder Folder { get; } = new();

    private protected ApiKeyFile Keys => new(Path.Combine(Folder.Path, "api-keys"));

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    [SkippableFact]
    public async Task A_further_key_and_a_replaced_one_have_all_that_their_user_has()
    {
        var router = await StartAsync();
        var response = await UseAsync(router.As(_ann));
        string[] keys = [Keys.Add("tablet", user: IdOf("ann")), Keys.Replace("ann")!];
        router.Services.GetRequiredService<ApiKeys>().Reload();
        foreach (var key in keys)
            Assert.Equal(All, await SeenAsync(router.As(key), response));
        Assert.Empty(await SeenAsync(router.As(_bob), response));
        await router.As(_ann).GetAsync(Memories).CodeAsync(401);
    }

    [SkippableFact]
    public async Task Joined_users_have_the_data_of_both_also_at_the_next_router()
    {
        var router = await StartAsync();
        var (ofAnn, ofBob) = (await UseAsync(router.As(_ann)), await UseAsync(router.As(_bob), "Who is on call?"));
        var joined = (await router.As(_admin).CallAsync("/mesh/users/bob/join", new { into = "ann" })).Json;
        Assert.Equal([IdOf("ann"), IdOf("bob")], joined["ids"]!.AsArray().GetValues<string>());
        foreach (var (key, response) in new[] { (_ann, ofBob), (_bob, ofAnn) })
            Assert.Equal(All, await SeenAsync(router.As(key), response));
        Assert.Equal(2, (await router.Client.ListAsync()).Length);
        Assert.NotNull((await router.As(_ann).ChatAsync("Who is on call?")).Used);
        Assert.Equal(IdOf("ann"), (string?)(await GetAsync((await StartAsync()).As(_bob), "/mesh/me"))["id"]);
    }

    [SkippableFact]
    public async Task Of_two_corrections_of_one_question_a_join_keeps_the_newer()
    {
        var router = await StartAsync();
        await router.As(_bob).RememberAsync("The billing service listens on port 1.");
        await router.As(_ann).RememberAsync("Tom is on call.", "Who is on call?");
        string[] newer = [await router.As(_ann).RememberAsync(), await router.As(_bob).RememberAsync("Sam is on call.", "Who is on call?")];
        await router.As(_admin).CallAsync("/mesh/users/bob/join", new { into = "ann" });
        Assert.Equal(newer.Reverse(), await router.As(_bob).ListAsync());
    }

    [SkippableFact]
    public async Task A_join_that_was_cut_off_is_finished_when_the_joined_user_asks()
    {
        var router = await StartAsync();
        var memory = await router.As(_bob).RememberAsync();
        await router.Services.GetRequiredService<UserDirectory>().JoinAsync(IdOf("bob"), IdOf("ann"), default);
        await Signals.UntilAsync(async () => (await router.Client.ListAsync()).SequenceEqual([memory]), "the memory has moved");
    }

    [SkippableFact]
    public async Task A_budget_and_a_rate_limit_count_all_credentials_of_a_user()
    {
        Keys.SetLimits("ann", _ => new(TokensPerDay: 1));
        var router = await StartAsync("--Mesh:Router:RequestsPerMinute=4", TestRouter.SameDate);
        await router.As(_admin).CallAsync("/mesh/users/bob/join", new { into = "ann" });
        await router.As(_ann).ChatAsync();
        var request = new { model = "mesh", messages = new[] { Turn("user", "Hi") } };
        Assert.Equal("insufficient_quota", await router.As(_bob).PostAsJsonAsync(Chat, request).CodeAsync(429));
        await router.As(_ann).ListAsync();
        await router.As(_bob).ListAsync();
        Assert.Equal("rate_limit_exceeded", await router.Client.GetAsync(Memories).CodeAsync(429));
    }

    [SkippableFact]
    public async Task More_keys_buy_no_more_turns()
    {
        string[] flood = [.. Enumerable.Range(0, 4).Select(i => Keys.Add($"script{i}", user: IdOf("ann")))];
        var router = await StartAsync("--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1");
        var (queue, asked) = (router.Pool.Queue, new List<Task<HttpResponseMessage>>());
        using (await queue.EnterAsync(1, default))
            foreach (var key in flood.Append(_bob))
            {
                asked.Add(router.Client.BeginAsync("/v1/completions", $$""" "prompt":"Hi","max_tokens":{{(key == _bob ? 2 : 5)}} """, ("x-api-key", key)));
                await queue.UntilAsync(() => queue.Waiting == asked.Count);
            }
        Assert.All(await Task.WhenAll(asked), response => response.EnsureSuccessStatusCode());
        Assert.InRange(LoopOf(router).Requests.ToList().FindIndex(request => request.MaxTokens == 2), 0, 1);
    }

    [SkippableFact]
    public async Task A_machine_that_is_joined_to_a_user_has_their_memories_and_chats_but_not_their_role()
    {
        var router = await StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        var memory = await router.As(_admin).RememberAsync();
        Assert.Empty(await line.Client.ListAsync());
        using var on = await line.Client.PutAsJsonAsync("/mesh/chats", new { sync = true });
        var chat = new { id = "c", messages = new[] { new { key = "m", role = "user", content = "From the laptop" } } };
        await line.Client.CallAsync("/mesh/chats/exchange", new { epoch = (await on.Content.ReadFromJsonAsync<JsonNode>())!["epoch"], chats = new[] { chat } });
        Assert.Equal(ExitCode.Ok, (await RunAsync(router, "join", "sam", "lead", "--yes")).Code);
        Assert.Equal([memory], await line.Client.ListAsync());
        foreach (var client in new[] { line.Client, router.Client })
            Assert.Contains("From the laptop", (await client.CallAsync("/mesh/chats/read", new { chats = new[] { new { chat.id } } })).Text);
        Assert.Equal("user", (string?)(await GetAsync(line.Client, "/mesh/me"))["role"]);
        Assert.Contains("key lead, untrusted machine sam", (await RunAsync(router, "list")).Output);
    }

    [SkippableFact]
    public async Task An_admin_exports_and_deletes_all_of_a_user_whose_key_is_gone_and_nothing_of_another()
    {
        var (router, id) = (await StartAsync(), IdOf("ann"));
        var (ofAnn, ofBob) = (await UseAsync(router.As(_ann)), await UseAsync(router.As(_bob), "Who is on call?"));
        Keys.Revoke("ann");
        Keys.Add("ann");
        router.Services.GetRequiredService<ApiKeys>().Reload();
        var file = Path.Combine(Folder.Path, "ann.json");
        Assert.Contains(id, (await RunAsync(router, "export", "ann", file)).Error);
        Assert.Contains("no such user", (await RunAsync(router, "export", "nobody", file)).Error);
        Assert.Empty(Directory.GetFiles(Folder.Path, "ann.json*"));

        Assert.Equal(ExitCode.Ok, (await RunAsync(router, "export", id, file)).Code);
        var export = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        Assert.All(All, kind => Assert.NotEmpty(export[kind]!.AsArray()));
        Assert.Contains(Question, $"{export["responses"]}");
        Assert.DoesNotContain("on call", $"{export}");

        Assert.Equal(ExitCode.Usage, (await RunAsync(router, "delete", id)).Code);
        Assert.Contains("responses 1", (await RunAsync(router, "delete", id, "--yes")).Output);
        Assert.Null(await router.Responses.LoadAsync(ofAnn, default));
        Assert.DoesNotContain(id, (await RunAsync(router, "list")).Output);
        Assert.Equal(All, await SeenAsync(router.As(_bob), ofBob));
    }

    [SkippableTheory]
    [InlineData(RunningCalls.Chat, RunningCalls.Hi), InlineData("/v1/responses", """ "model":"alpha","input":"Hi","stream":true """)]
    public async Task A_deletion_ends_the_users_running_requests_and_they_leave_nothing(string path, string fields)
    {
        var router = await StartAsync();
        var deleting = this is SharedUserTests ? await StartAsync() : router;
        LoopOf(router).Stall();
        using var client = new HttpClient { BaseAddress = router.Address };
        var ofAnn = client.BeginAsync(path, fields, ("x-api-key", _ann));
        Assert.Equal(IdOf("ann"), (await router.As(_admin).ListedAsync()).User);
        var ofBob = client.BeginAsync(path, fields, ("x-api-key", _bob));
        await Signals.UntilAsync(async () => (await router.Client.RunningAsync()).Total == 2, "both run");

        Assert.Equal(ExitCode.Ok, (await RunAsync(deleting, "delete", "ann", "--yes")).Code);

        var left = Assert.Single((await router.As(_admin).RunningAsync()).Requests);
        Assert.Contains("An admin cancelled", await (await ofAnn).Content.ReadAsStringAsync());
        Assert.Equal(IdOf("bob"), left.User);
        var export = await GetAsync(router.As(_admin), "/mesh/users/ann/export");
        Assert.All(All, kind => Assert.Empty(export[kind]!.AsArray()));
        await router.Client.CancelAsync(left.Id, ofBob, path == RunningCalls.Chat ? 499 : 200);
    }

    [SkippableFact]
    public async Task A_response_in_the_state_store_is_exported_and_deleted_also_when_its_request_record_is_gone()
    {
        var router = await StartAsync();
        var id = await UseAsync(router.As(_ann));
        // As a release before format 48 has left it.
        var dapr = (MemoryState)router.Services.GetRequiredService<IFormerStore>();
        await dapr.TryWriteAsync($"response-{id}", (await router.Responses.LoadAsync(id, default))!, "", default);
        await router.Database.ChangeAsync(
            "INSERT INTO user_responses SELECT id, owner, expires FROM responses; DELETE FROM responses; DELETE FROM requests");
        Assert.Contains(Question, $"{(await GetAsync(router.As(_admin), "/mesh/users/ann/export"))["responses"]}");
        Assert.Contains("responses 1", (await RunAsync(router, "delete", "ann", "--yes")).Output);
        Assert.Null(await router.Responses.LoadAsync(id, default));
    }

    [SkippableFact]
    public async Task After_a_deletion_no_table_has_a_row_of_the_user_and_no_file_their_text()
    {
        var router = await StartAsync();
        await UseAsync(router.As(_ann));
        await UseAsync(router.As(_bob), "Who is on call?");
        Assert.Equal(ExitCode.Ok, (await RunAsync(router, "delete", "ann", "--yes")).Code);
        foreach (var table in Tables.All.Where(table => table.Owner.Column is not null))
            Assert.Equal(0, await router.Database.CountAsync($"{table.Name} WHERE {table.Owner.Column} = '{IdOf("ann")}'"));
        Assert.DoesNotContain("billing", TestStore.TextOf(Folder.Path));
        Assert.Equal(!router.Database.IsShared, TestStore.TextOf(Folder.Path).Contains("on call", StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task A_key_from_before_there_were_roles_gains_no_view_of_other_users()
    {
        await File.AppendAllTextAsync(Keys.FilePath, $"old {ApiKeyFile.HashOf("sk-old")}\n");
        var client = (await StartAsync()).As("sk-old");
        Assert.Equal("admin_required", await client.GetAsync("/mesh/users/ann/export").CodeAsync(403));
        Assert.Equal("admin_required", await client.PostAsJsonAsync("/mesh/users/ann/join", new { into = "old" }).CodeAsync(403));
    }

    /// <summary>Each call starts another router on the same stores.</summary>
    private protected abstract Task<RouterHost> StartAsync(params string[] settings);

    private protected virtual ScriptedLoop LoopOf(RouterHost router) => router.Loop;

    private static List<string> All => ["memories", "responses", "ratings", "requests", "usage"];

    private string IdOf(string key) => Keys.List().Single(one => one.Name == key).UserId;

    private Task<Ran> RunAsync(RouterHost router, params string[] arguments) =>
        new CommandLine($"{router.Address}", Folder.Path).RunAsync(["users", .. arguments, "--api-key", _admin]);

    /// <summary>Leaves data of each kind.</summary>
    /// <returns>The id of a stored response.</returns>
    private static async Task<string> UseAsync(HttpClient client, string question = Question)
    {
        var id = (await client.CallAsync("/v1/responses", new { model = "mesh", input = question })).Id;
        await client.CallAsync("/mesh/feedback", new { completion_id = id, vote = "up" });
        await client.RememberAsync(question == Question ? Correction : "Sam is on call.", question);
        await Signals.UntilAsync(async () => (await client.GetStringAsync("/mesh/requests")).Contains(id, StringComparison.Ordinal), "it is recorded");
        return id;
    }

    /// <summary>The kinds of data that the client sees around this response.</summary>
    private static async Task<List<string>> SeenAsync(HttpClient client, string response)
    {
        using var stored = await client.GetAsync($"/v1/responses/{response}");
        bool[] seen =
        [
            (await client.ListAsync()).Length > 0, stored.IsSuccessStatusCode,
            (await client.GetStringAsync("/mesh/feedback")).Contains(response, StringComparison.Ordinal),
            (await client.GetStringAsync("/mesh/requests")).Contains(response, StringComparison.Ordinal),
            (await GetAsync(client, "/mesh/usage"))["data"]!.AsArray().Count > 0,
        ];
        return [.. All.Where((_, i) => seen[i])];
    }

    private static async Task<JsonNode> GetAsync(HttpClient client, string path) => (await client.GetFromJsonAsync<JsonNode>(path))!;
}

public sealed class LoneRouterUserTests : UserContract, IAsyncLifetime
{
    private readonly List<RouterHost> _routers = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var router in _routers)
            await router.DisposeAsync();
    }

    private protected override async Task<RouterHost> StartAsync(params string[] settings)
    {
        _routers.Add(await RouterHost.StartAsync(settings: [$"--Mesh:Data={Folder.Path}", $"--Mesh:ApiKeysFile={Keys.FilePath}", .. settings]));
        return _routers[^1];
    }
}

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedUserTests(PostgresServer server) : UserContract, IAsyncLifetime
{
    private SharedRouters? _routers;
    private int _started;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _routers?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private protected override ScriptedLoop LoopOf(RouterHost router) => _routers!.LoopOf(router);

    private protected override async Task<RouterHost> StartAsync(params string[] settings) =>
        await (_routers ??= new(await server.CreateAsync())).StartAsync($"router-{++_started}", [$"--Mesh:ApiKeysFile={Keys.FilePath}", .. settings]);
}
