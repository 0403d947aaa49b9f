using Mesh.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Requests;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedRunningTests(PostgresServer server)
{
    [SkippableFact]
    public async Task Each_router_lists_and_cancels_the_requests_of_all_and_its_own_while_the_database_is_down()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        var (one, two) = (await routers.StartAsync("one"), await routers.StartAsync("two"));
        routers.LoopOf(one).Stall();
        routers.LoopOf(two).Stall();
        var distant = one.Client.BeginAsync();
        var listed = await two.Client.ListedAsync();
        var own = two.Client.BeginAsync();
        await Eventually.AnswersAsync(async () => (await two.Client.RunningAsync()).Total == 2, "both are listed");
        await RouterHost.ErrorAsync(await two.Client.CancelAsync("req_"), 409);

        await two.Client.CancelAsync(listed.AnswerId![..20], distant);

        Assert.Equal(0, one.Pool.Queue.Running);
        Assert.Equal("request_cancelled", Assert.Single((await one.Client.RecordsAsync($"id={listed.Id}")).Requests).Error);
        await RouterHost.ErrorAsync(await two.Client.CancelAsync(listed.Id), 404);

        await routers.Database.CloseAsync();
        var list = await two.Client.RunningAsync();
        Assert.True(list.Partial);
        await RouterHost.ErrorAsync(await two.Client.CancelAsync("req_"), 503);
        await two.Client.CancelAsync(Assert.Single(list.Requests).Id, own);
    }
}
