using System.ClientModel;
using Mesh.Accounts.Limits;
using Mesh.Accounts.Usage;
using Mesh.Contracts.Requests;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using OpenAI;
using OpenAI.Chat;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Usage.KeyCalls;

namespace Router.Api.Tests.Features.Usage;

public sealed class BudgetTests(LimitedRouter router) : IClassFixture<LimitedRouter>
{
    private RouterHost Host => router.Host;

    [Fact]
    public async Task A_spent_budget_is_refused_in_the_words_of_each_api()
    {
        var key = router.Add(new(TokensPerDay: 5));
        var first = await Host.CallAsync(key, Chat, Hi);
        Assert.Equal(("5", "0"), (first.Headers["x-ratelimit-limit-tokens"], first.Headers["x-ratelimit-remaining-tokens"]));

        var refused = await Host.CallAsync(key, Chat, Hi + ", 'stream': true, 'mesh': {'background': true}");
        var error = refused.Json.GetProperty("error");
        Assert.Equal((429, "insufficient_quota", "insufficient_quota"), (refused.Status, $"{error.GetProperty("type")}", $"{error.GetProperty("code")}"));
        Assert.Contains($"has used {first.Tokens} of its 5 tokens per day. The budget resets at 00:00 UTC", refused.Text);
        Assert.Equal("false", refused.Headers["x-should-retry"]);
        Assert.InRange(int.Parse(refused.Headers["retry-after"]), 1, 86_400);
        Assert.Matches(@"^(\d+h)?(\d+m)?\d+s$", refused.Headers["x-ratelimit-reset-tokens"]);

        var anthropic = await Host.CallAsync(key, "/v1/messages", Hi + ", 'max_tokens': 9");
        Assert.Equal("rate_limit_error", $"{anthropic.Json.GetProperty("error").GetProperty("type")}");
        Assert.Equal("0", anthropic.Headers["anthropic-ratelimit-tokens-remaining"]);
        Assert.EndsWith("T00:00:00Z", anthropic.Headers["anthropic-ratelimit-tokens-reset"]);
        foreach (var path in new[] { "/api/generate", "/api/embed", "/v1/embeddings", "/V1/Embeddings/", "/embedding", "/v1/rerank" })
            Assert.Equal(429, (await Host.CallAsync(key, path, "'model': 'alpha', 'input': 'Hi', 'query': 'a', 'documents': ['b']")).Status);
        Assert.Single(Host.Loop.Requests);
        Assert.Equal(200, (await Host.CallAsync(key, "/v1/models")).Status);
    }

    [Fact]
    public async Task The_OpenAI_client_reports_each_refusal_instead_of_waiting_for_midnight()
    {
        var key = router.Add(new(["alpha"], 1));
        await AskAsync(key, "alpha");
        Assert.Contains("insufficient_quota", (await Assert.ThrowsAsync<ClientResultException>(() => AskAsync(key, "alpha"))).Message);
        Assert.Contains("model_not_found", (await Assert.ThrowsAsync<ClientResultException>(() => AskAsync(key, "beta"))).Message);
        var expired = await Assert.ThrowsAsync<ClientResultException>(() => AskAsync(router.Add(new(Expires: DateTimeOffset.UnixEpoch)), "alpha"));
        Assert.Equal(401, expired.Status);
        Assert.Contains("expired at 1970-01-01T00:00:00Z", expired.Message);

        Task AskAsync(string secret, string model) => new ChatClient(model, new ApiKeyCredential(secret), new OpenAIClientOptions { Endpoint = new(Host.Address, "v1") })
            .CompleteChatAsync("Hi").WaitAsync(TimeSpan.FromMinutes(2));
    }

    [Theory, InlineData(Chat, Hi), InlineData(Chat, Hi + ", 'n': 3"), InlineData(Chat, Hi + ", 'mesh': {'background': true}")]
    [InlineData("/v1/embeddings", "'input': ['Hi', 'there']"), InlineData("/v1/rerank", "'query': 'a', 'documents': ['b']")]
    public async Task What_a_reply_reports_is_counted_under_the_listed_name(string path, string fields)
    {
        var key = router.Add(new(TokensPerDay: 100_000));
        var reply = await Host.CallAsync(key, path, $"'model': 'FIRST', {fields}");
        var row = Assert.Single(await Host.UsageAsync(key));
        Assert.Equal(("alpha", 1, reply.Tokens), (row.Model, row.Requests, row.PromptTokens + row.CompletionTokens));
        Assert.Equal($"{100_000 - reply.Tokens}", reply.Headers["x-ratelimit-remaining-tokens"]);
    }

    [Fact]
    public async Task Every_member_of_a_consensus_counts()
    {
        var (alone, voting) = (router.Add(new()), router.Add(new()));
        await Host.CallAsync(alone, Chat, Hi);
        await Host.CallAsync(voting, Chat, Hi + ", 'model': 'panel'");
        Assert.Equal(2 * Assert.Single(await Host.UsageAsync(alone)).PromptTokens, Assert.Single(await Host.UsageAsync(voting)).PromptTokens);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Leaving_early_or_an_error_in_the_middle_makes_no_token_free(bool leaves)
    {
        var key = router.Add(new(TokensPerDay: 100_000));
        using var leave = new CancellationTokenSource();
        Host.Loop.Before = async (token, stop) =>
        {
            if (token < 3)
                return;
            await (leaves ? leave.CancelAsync() : throw ApiErrors.NoExperts("It broke."));
            await Task.Delay(Timeout.Infinite, stop);
        };
        await Record.ExceptionAsync(() => Host.CallAsync(key, Chat, Hi, leave.Token));
        Assert.True(Assert.Single(await Host.UsageAsync(key)) is { Requests: 1, PromptTokens: > 0, CompletionTokens: 3 });
    }

    [Theory, InlineData(""), InlineData(", 'max_tokens': 5"), InlineData(", 'n': 4"), InlineData(", 'mesh': {'consensus': 3}")]
    public async Task Parallel_requests_overshoot_by_at_most_one_answer(string fields)
    {
        var answer = await Host.CallAsync(router.Admin, Chat, Hi);
        var (limit, prompt) = (answer.Tokens * 3, answer.Json.GetProperty("usage").GetProperty("prompt_tokens").GetInt64());
        var key = router.Add(new(TokensPerDay: limit));
        var replies = await Task.WhenAll(Enumerable.Range(0, 24).Select(_ => Host.CallAsync(key, Chat, Hi + fields)));
        Assert.Equal([200, 429], replies.Select(reply => reply.Status).Distinct().Order());
        // Each member of a consensus reads the prompt.
        Assert.InRange(await Host.SpentAsync(key), limit, limit + answer.Tokens + (fields.Contains("consensus") ? 2 * prompt : 0));
    }

    [Fact]
    public async Task Short_requests_run_together_and_one_that_may_not_fit_waits_instead_of_being_refused()
    {
        var (key, goOn) = (router.Add(new(TokensPerDay: 400)), new TaskCompletionSource());
        Host.Loop.Before = (_, stop) => goOn.Task.WaitAsync(stop);
        var calls = Enumerable.Range(0, 3).Select(_ => Host.CallAsync(key, Chat, Hi + ", 'max_tokens': 5")).ToList();
        await Signals.UntilAsync(() => Host.Loop.Requests.Count == 3);
        calls.AddRange(Enumerable.Range(0, 3).Select(_ => Host.CallAsync(key, Chat, Hi + ", 'max_tokens': 400")));
        await Signals.UntilAsync(() => Host.Services.GetRequiredService<Budgets>().Waiting > 0);
        await Signals.UntilAsync(
            async () => (await Host.CallAsync(router.Admin, "/mesh/requests/running")).Json.GetProperty("total").GetInt32() == 6, "all are listed");
        goOn.SetResult();
        Assert.All(await Task.WhenAll(calls), reply => Assert.Equal(200, reply.Status));
    }

    [Theory, InlineData(Chat, Hi), InlineData(Chat, Hi + ", 'n': 2"), InlineData("/v1/embeddings", "'model': 'alpha', 'input': 'Hi'")]
    public async Task A_wait_for_a_budget_is_listed_and_recorded_as_a_wait(string path, string body)
    {
        var (key, goOn) = (router.Add(new(TokensPerDay: 200)), new TaskCompletionSource());
        Host.Loop.Before = (_, stop) => goOn.Task.WaitAsync(stop);
        var first = Host.CallAsync(key, Chat, Hi + ", 'max_tokens': 400");
        await Signals.UntilAsync(() => Host.Loop.Requests.Count == 1);
        var second = Host.CallAsync(key, path, body);
        await Signals.UntilAsync(() => Host.Services.GetRequiredService<Budgets>().Waiting > 0);
        var running = (await Host.CallAsync(router.Admin, "/mesh/requests/running")).Json.GetProperty("requests");
        goOn.SetResult();
        Assert.All(await Task.WhenAll(first, second), reply => Assert.Equal(200, reply.Status));
        Assert.Equal(["running", "waiting"], running.EnumerateArray().Select(one => one.GetProperty("state").GetString()).Order());
        var records = (await Host.CallAsync(key, "/mesh/requests")).Json.GetProperty("requests").EnumerateArray();
        var waited = Assert.Single(records, record => record.TryGetProperty("budget_seconds", out _));
        Assert.True(waited.GetProperty("queue_seconds").GetDouble() >= waited.GetProperty("budget_seconds").GetDouble());
    }

    [Theory, InlineData("/v1/embeddings", "input"), InlineData("/v1/completions", "prompt")]
    public async Task Many_texts_in_one_request_do_not_get_around_a_budget(string path, string field)
    {
        var key = router.Add(new(TokensPerDay: 1000));
        var texts = string.Join(',', Enumerable.Repeat($"[{string.Join(',', Enumerable.Repeat(300, 100))}]", 100));
        var refused = await Host.CallAsync(key, path, $"'model': 'alpha', '{field}': [{texts}]");
        Assert.Equal(429, refused.Status);
        Assert.Contains("has only 1000 of its 1000 tokens per day left", refused.Text);
        Assert.Equal(0, await Host.SpentAsync(key));
    }

    [Fact]
    public async Task Several_answers_start_beside_a_running_request_while_most_of_the_budget_is_free()
    {
        var (key, goOn) = (router.Add(new(TokensPerDay: 100_000)), new TaskCompletionSource());
        Host.Loop.Before = (_, stop) => goOn.Task.WaitAsync(stop);
        var first = Host.CallAsync(key, Chat, Hi);
        await Signals.UntilAsync(() => Host.Loop.Requests.Count == 1);
        var several = Host.CallAsync(key, Chat, Hi + ", 'n': 3");
        await Signals.UntilAsync(() => Host.Loop.Requests.Count > 1);
        goOn.SetResult();
        Assert.All(await Task.WhenAll(first, several), reply => Assert.Equal(200, reply.Status));
    }

    [Fact]
    public void Texts_are_not_free_on_a_server_that_reports_no_tokens()
    {
        var tally = new EmbeddingTally(null, "alpha", estimate: 25);
        tally.OnAsked(null!);
        tally.OnPrompt(0, null);
        Assert.Equal(25, tally.Read().Counts.Tokens);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_router_that_finds_only_the_files_of_a_killed_one_knows_what_was_spent()
    {
        var key = router.Add(new(TokensPerDay: 5));
        await Host.CallAsync(key, Chat, Hi);
        using var next = new LimitedRouter();
        await next.InitializeAsync();
        await next.DisposeAsync();
        foreach (var name in new[] { "api-keys", "nodes/mesh.db", "nodes/mesh.db-wal" })
            File.Copy(Path.Combine(router.Data, name), Path.Combine(next.Data, name), overwrite: true);
        await next.StartAsync();
        await using var restarted = next.Host;
        Assert.Equal(429, (await restarted.CallAsync(key, Chat, Hi)).Status);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Without_its_database_a_router_refuses_only_keys_with_a_budget_and_tells_the_limit_on_requests()
    {
        using var own = new LimitedRouter { Settings = ["--Mesh:Router:RequestsPerMinute=2"] };
        await own.InitializeAsync();
        await using var host = own.Host;
        await host.Store.ChangeAsync("DROP TABLE usage_counters");
        Assert.Equal(503, (await host.CallAsync(own.Add(new(TokensPerDay: 1000)), Chat, Hi)).Status);

        var first = await host.CallAsync(own.Admin, Chat, Hi);
        Assert.Equal((200, "2", "1", "1m0s"), (first.Status, first.Headers["x-ratelimit-limit-requests"],
            first.Headers["x-ratelimit-remaining-requests"], first.Headers["x-ratelimit-reset-requests"]));
        await host.CallAsync(own.Admin, Chat, Hi);
        var refused = await host.CallAsync(own.Admin, "/v1/messages", Hi);
        Assert.Equal((429, "0"), (refused.Status, refused.Headers["anthropic-ratelimit-requests-remaining"]));
        Assert.DoesNotContain("x-should-retry", refused.Headers.Keys);
    }

    [Theory, InlineData(0.2, "1s"), InlineData(360, "6m0s"), InlineData(7205, "2h0m5s")]
    public void Durations_are_written_as_OpenAI_does(double seconds, string text) => Assert.Equal(text, GoDuration.Of(TimeSpan.FromSeconds(seconds)));
}
