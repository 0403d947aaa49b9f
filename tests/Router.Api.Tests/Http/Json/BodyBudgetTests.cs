using Mesh.Contracts.Requests;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Json;

namespace Router.Api.Tests.Http.Json;

public sealed class BodyBudgetTests
{
    [Fact]
    public async Task Large_requests_share_a_budget_while_they_are_open_and_small_ones_pass()
    {
        const string Path = "/v1/completions";
        var release = new TaskCompletionSource();
        var (loop, budget) = (new ScriptedLoop { Before = (_, ct) => release.Task.WaitAsync(ct) }, new BodyBudget(BodyBudget.FreeBytes * 3 / 2));
        await using var router = await RouterHost.StartAsync(loop, builder => builder.Services.AddSingleton(budget));
        var large = $$"""{"prompt":"x"{{new string(' ', 2 * BodyBudget.FreeBytes)}}}""";
        var first = router.PostAsync(Path, large);
        await Signals.UntilAsync(() => loop.Requests.Count == 1);
        Assert.Contains("large requests", (await RouterHost.ErrorAsync(await router.PostAsync(Path, large), 429)).GetProperty("message").GetString());
        var small = router.AskAsync(Path, new { prompt = "x" });
        await Signals.UntilAsync(() => loop.Requests.Count == 2 || small.IsCompleted);
        release.SetResult();
        await Task.WhenAll(first, small);
        await Signals.UntilAsync(async () => (await router.PostAsync(Path, large)).IsSuccessStatusCode, "the budget is given back");
    }

    [Fact]
    public void A_caller_who_has_used_the_budget_up_shuts_nobody_else_out()
    {
        var budget = new BodyBudget(400);
        Hold("script", 400);

        Assert.Throws<ApiException>(() => Hold("script", 1));
        Hold("first", 100);
        Assert.Throws<ApiException>(() => Hold("first", 1));
        Hold("second", 100);
        Assert.Throws<ApiException>(() => Hold("third", 1));

        void Hold(string caller, int bytes) => new BodyBudget.Share(budget, caller).GrowTo(BodyBudget.FreeBytes + bytes);
    }
}
