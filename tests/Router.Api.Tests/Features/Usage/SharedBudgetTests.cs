using Mesh.Accounts.Usage;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Usage.KeyCalls;

namespace Router.Api.Tests.Features.Usage;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedBudgetTests(PostgresServer server) : IDisposable
{
    private readonly TemporaryKeys _keys = new();

    private string[] Settings => [$"--Mesh:ApiKeysFile={_keys.File}", TestRouter.SameDate];

    public void Dispose() => _keys.Dispose();

    [SkippableFact]
    public async Task Two_routers_spend_one_budget_and_a_new_one_finds_it_spent()
    {
        const int Limit = 600;
        var key = new ApiKeyFile(_keys.File).Add("ann", limits: new(TokensPerDay: Limit));
        await using var routers = new SharedRouters(await server.CreateAsync());
        RouterHost[] both = [await routers.StartAsync("one", Settings), await routers.StartAsync("two", Settings)];
        var replies = await Task.WhenAll(Enumerable.Range(0, 80).Select(i => both[i % 2].CallAsync(key, Chat, Hi + ", 'max_tokens': 20")));
        Assert.Equal([200, 429], replies.Select(reply => reply.Status).Distinct().Order());
        long[] answers = [.. replies.Where(reply => reply.Status == 200).Select(reply => reply.Tokens)];
        Assert.InRange(answers.Sum(), Limit, Limit + 2 * answers.Max());

        var later = await routers.StartAsync("three", Settings);
        Assert.Equal(429, (await later.CallAsync(key, Chat, Hi)).Status);
        Assert.Equal(answers.Sum(), await later.SpentAsync(key));
    }

    [SkippableFact]
    public async Task While_the_database_is_down_a_router_keeps_to_what_it_knows_and_writes_it_later()
    {
        var key = new ApiKeyFile(_keys.File).Add("ann", limits: new(TokensPerDay: 5));
        await using var routers = new SharedRouters(await server.CreateAsync());
        var one = await routers.StartAsync("one", Settings);
        Assert.Empty(await one.UsageAsync(key));
        await routers.Database.CloseAsync();
        var tokens = (await one.CallAsync(key, Chat, Hi)).Tokens;
        Assert.Equal(429, (await one.CallAsync(key, Chat, Hi)).Status);
        Assert.Equal(503, (await one.CallAsync(key, "/mesh/usage")).Status);
        Assert.Equal(200, (await one.CallAsync(_keys.Key, Chat, Hi)).Status);

        await routers.Database.OpenAsync();
        await Eventually.HoldsAsync(() => !one.Services.GetRequiredService<Budgets>().IsFailing);
        Assert.Equal(tokens, await one.SpentAsync(key));
    }

    [SkippableFact]
    public async Task A_router_that_has_never_read_the_shared_keys_takes_no_key()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        await routers.Database.CloseAsync();
        var router = await routers.StartAsync("one", Settings);
        Assert.Equal(503, (await router.CallAsync(_keys.Key, "/v1/models")).Status);
        await routers.Database.OpenAsync();
        await Eventually.AnswersAsync(async () => (await router.CallAsync(_keys.Key, "/v1/models")).Status == 200, "the keys are read");
    }
}
