namespace Router.Api.Tests;

public sealed class RouterHostTests
{
    private const string Path = "/v1/completions";
    private static readonly object Unseeded = new { model = "mesh", prompt = "Once", max_tokens = 24, temperature = 1.5, ignore_eos = true };

    [Fact]
    public async Task Requests_without_a_seed_differ_from_each_other_but_not_between_runs()
    {
        var first = await RunAsync();
        Assert.Equal(first.Count, first.Distinct().Count());
        Assert.Equal(first, await RunAsync());

        static async Task<List<string?>> RunAsync()
        {
            await using var router = await RouterHost.StartToysAsync();
            var texts = new List<string?>();
            for (var i = 0; i < 3; i++)
                texts.Add((await router.AskAsync(Path, Unseeded)).GetProperty("choices")[0].GetProperty("text").GetString());
            return texts;
        }
    }

    [Fact]
    public async Task The_shared_router_keeps_no_script_or_header_of_an_earlier_test()
    {
        await using (var used = await RouterHost.SharedAsync())
        {
            used.Loop.Answer = "Something else.";
            used.Client.DefaultRequestHeaders.Add("x-left", "behind");
            await used.AskAsync(Path, Unseeded);
        }
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal(new ScriptedLoop().Answer, router.Loop.Answer);
        Assert.Empty(router.Loop.Requests);
        Assert.Empty(router.Client.DefaultRequestHeaders);
    }

    [Fact]
    public async Task A_test_that_changes_the_shared_router_fails()
    {
        var router = await RouterHost.SharedAsync();
        await router.PutAsync("delta", Mesh.Contracts.Experts.ExpertState.Ready);
        Assert.Contains("its own", (await Assert.ThrowsAnyAsync<Exception>(() => router.DisposeAsync().AsTask())).Message);
    }

    [Fact]
    public async Task A_test_that_takes_a_shared_expert_offline_fails()
    {
        var router = await RouterHost.SharedAsync();
        using var answer = await router.Client.PostAsync("/mesh/experts/alpha/offline", null);
        answer.EnsureSuccessStatusCode();

        var failure = await Assert.ThrowsAsync<Xunit.Sdk.FalseException>(async () => await router.DisposeAsync());
        Assert.Contains("changed the shared router", failure.Message);
    }
}
