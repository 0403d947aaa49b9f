using System.Net.Http.Json;
using Mesh.Learning.Evaluation;
using Mesh.Platform.Keys;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Learning;

/// <summary>Feedback stays its giver's.</summary>
public sealed class LearningEndpointsTests
{
    [Fact]
    public async Task Who_takes_their_feedback_back_leaves_the_gate_that_never_had_it_and_touches_nobody_elses()
    {
        using var keys = new TemporaryKeys();
        var (ann, bob) = (new ApiKeyFile(keys.File).Add("ann", ApiKeyRole.User), new ApiKeyFile(keys.File).Add("bob", ApiKeyRole.User));
        await using var router = await LearningRouter.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.File}");
        Use(ann);
        await router.PreferAsync("gamma", rounds: 1);
        var before = await router.SelectAsync();
        Use(bob);
        await router.PreferAsync("beta", rounds: 2);
        Assert.NotEqual(before, await router.SelectAsync());
        Assert.Equal(Enumerable.Repeat("bob", 8), (await router.ExportAsync()).Select(l => l.Person));
        Assert.Equal((await router.StoredLinesAsync())[4..], (await router.Client.GetStringAsync("/mesh/feedback")).Split('\n')[..^1]);
        Assert.True(await router.StatusAsync() is { Lessons: 12, People: 2, Yours: 8 });
        foreach (var query in (string[])["?person=ann", "?all=true"])
        {
            await RouterHost.ErrorAsync(await router.Client.GetAsync("/mesh/learning/feedback" + query), 403);
            await RouterHost.ErrorAsync(await router.Client.GetAsync("/mesh/feedback" + query), 403);
            await RouterHost.ErrorAsync(await router.Client.DeleteAsync("/mesh/learning/feedback" + query), 403);
        }
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/mesh/learning/evaluation"), 403);

        Assert.Equal(new(8, 8), await router.ForgetAsync());
        Assert.Equal(before, await router.SelectAsync());
        Assert.All(await router.StoredLinesAsync(), line => Assert.Contains("\"ann\"", line));

        Use(keys.Key);
        await router.RateAsync((await router.AskAsync()).Id, "up");
        Assert.Contains("\"as_answered\":{", await router.Client.GetStringAsync("/mesh/learning/evaluation?person=ann"));
        Assert.Contains("\"as_answered\":null", await router.Client.GetStringAsync("/mesh/learning/evaluation?person=client"));
        var first = (await router.ExportAsync("?all=true"))[0];
        Assert.Equal(new(0, 0), await router.ForgetAsync("?person=ann&until=2020-01-01"));
        Assert.Equal(new(1, 1), await router.ForgetAsync($"?all=true&completion_id={first.Answer}"));
        Assert.Equal(new(3, 3), await router.ForgetAsync("?person=ann&since=2020-01-01T10:00:00%2B02:00"));

        void Use(string key) => router.Client.DefaultRequestHeaders.Authorization = new("Bearer", key);
    }

    [Fact]
    public async Task A_file_of_format_1_with_a_line_that_a_crash_cut_off_goes_on_and_can_be_forgotten_from()
    {
        using var data = new TemporaryFolder();
        const string Old = """{"at":"2026-03-01T10:00:00+00:00","vote":"up","completion_id":"c1","model":null,"prompt":"Köln","answer":null,"comment":null,"key":"ann"}""";
        data.Write("feedback.jsonl", Old + "\n" + Old[..40]);
        await using var router = await LearningRouter.StartAsync(settings: $"--Mesh:Data={data.Path}");
        await router.RateAsync("c2", "down");
        await router.RateAsync("c3", "down");
        Assert.Equal(new(0, 1), await router.ForgetAsync("?completion_id=c3"));
        var lines = await router.StoredLinesAsync();
        Assert.Equal((2, Old), (lines.Length, lines[0]));
        Assert.Contains("\"c2\"", lines[1]);
    }

    [Theory]
    [InlineData("?completion=c1")]
    [InlineData("?person=")]
    [InlineData("?all=yes")]
    [InlineData("?all=true&person=ann")]
    [InlineData("?since=yesterday")]
    [InlineData("?since=2026-01-01&since=2026-01-02")]
    public async Task A_query_that_is_not_understood_forgets_nothing(string query)
    {
        await using var router = await LearningRouter.StartAsync();
        await router.RateAsync((await router.AskAsync()).Id, "up");
        await RouterHost.ErrorAsync(await router.Client.DeleteAsync("/mesh/learning/feedback" + query), 400);
        Assert.Single(await router.ExportAsync());
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Past_traffic_shows_what_the_feedback_was_worth()
    {
        await using var router = await LearningRouter.StartAsync();
        Assert.Equal(new(null, null, null, null), await EvaluateAsync(""));
        for (var i = 0; i < 60; i++)
        {
            var (id, weights) = await router.AskAsync($"What is {i} + 1?");
            await router.RateAsync(id, weights[0].Expert == "gamma" ? "up" : "down");
        }
        var evaluation = await EvaluateAsync("?all=true");
        Assert.Equal(60, evaluation.AsAnswered!.Effective, 3);
        Assert.True(evaluation.Regression!.Liked > 0.5, evaluation.ToString());
        // Without any feedback the regression is the gate.
        Assert.Equal(evaluation.GateAlone, evaluation.Candidate);

        async Task<TrafficEvaluation> EvaluateAsync(string query) =>
            (await router.Client.GetFromJsonAsync("/mesh/learning/evaluation" + query, LearningJson.Default.TrafficEvaluation))!;
    }
}
