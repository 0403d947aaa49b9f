using Mesh.Governance.Configurations;
using Mesh.Learning;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

/// <summary>When feedback has a say in an answer, and what is kept of it.</summary>
public sealed class AdvisorTests
{
    private static readonly (string, double)[] Alike = [("alpha", 0.25), ("beta", 0.25), ("delta", 0.25), ("gamma", 0.25)];

    [Fact, Trait("Suite", "Full")]
    public async Task Thumbs_on_the_meshs_own_answers_find_the_expert_that_people_like()
    {
        await using var router = await LearningRouter.StartAsync();
        Assert.Equal(Alike, (await router.AskAsync()).Weights);
        for (var i = 0; i < 60; i++)
        {
            var (id, weights) = await router.AskAsync($"What is {i} + {2 * i}?");
            Assert.Equal("yes", await router.RateAsync(id, weights[0].Expert == "gamma" ? "up" : "down"));
        }
        Assert.True(await router.SelectAsync() is [("gamma", > 0.8), ..]);
        Assert.Equal(Alike, await router.SelectAsync(learning: false));

        var status = await router.StatusAsync();
        Assert.Equal((LearningMethod.Regression, null, 60, 1, 60, 61), (status.Method, status.Idle, status.Lessons, status.People, status.Yours, status.Answers));
        Assert.Equal(60, status.Experts.Single(e => e.Expert == "gamma").LedNow);
        Assert.Equal(status.Experts.Single(e => e.Expert == "gamma").Up, status.Experts.Sum(e => e.Up));
        Assert.All(status.Moves, move => Assert.Equal("gamma", move.To));
    }

    [Fact]
    public async Task A_lesson_has_the_choice_and_its_chance_and_no_text()
    {
        using var store = new TestStore();
        await using var router = await LearningRouter.StartAsync(store);
        await router.PreferAsync("beta", rounds: 1);
        var (id, weights) = await router.AskAsync("What is 17 + 25, Rumpelstiltskin?");
        await router.RateAsync(id, "up");

        var lesson = Assert.Single(await router.ExportAsync($"?completion_id={id}"));
        var parts = lesson.Decision.Parts;
        Assert.Equal(weights[0].Expert, parts[lesson.Decision.Lead()].Expert);
        Assert.Equal(1, parts.Sum(p => p.Share), 3);
        Assert.All(parts, part => Assert.Equal(parts[0].Gate, part.Gate, 3));
        Assert.All(parts, part => Assert.Equal(weights.Single(w => w.Expert == part.Expert).Weight, Math.Exp(part.Bonus) / parts.Sum(p => Math.Exp(p.Bonus)), 3));
        Assert.Equal(lesson.Decision.Chance(), lesson.Chance);
        Assert.DoesNotContain("Rumpelstiltskin", store.Text);
    }

    [Fact]
    public async Task A_seed_or_temperature_0_gets_the_same_bonuses_again_and_other_requests_do_not()
    {
        await using var router = await LearningRouter.StartAsync();
        await router.PreferAsync("nobody", rounds: 1);
        Assert.Equal((await router.AskAsync()).Weights, (await router.AskAsync()).Weights);
        Assert.Equal((await router.AskAsync(temperature: 1, seed: 7)).Weights, (await router.AskAsync(temperature: 1, seed: 7)).Weights);
        var drawn = new HashSet<double>();
        for (var seed = 0; seed < 8; seed++)
            drawn.Add((await router.AskAsync(temperature: 1, seed: seed)).Weights[0].Weight);
        Assert.True(drawn.Count > 1);
    }

    [Fact]
    public async Task The_fingerprint_changes_with_the_feedback_that_counts()
    {
        await using var router = await LearningRouter.StartAsync();
        var before = await FingerprintAsync();
        await router.PreferAsync("gamma", rounds: 1);
        Assert.NotEqual(before, await FingerprintAsync());
        await router.ForgetAsync();
        Assert.Equal(before, await FingerprintAsync());

        async Task<string?> FingerprintAsync() =>
            (await router.Host.AskAsync("/v1/completions", new { model = "mesh", prompt = "1 + 1", max_tokens = 1 })).GetProperty("system_fingerprint").GetString();
    }

    [Theory]
    [InlineData("--Mesh:Learning:Method=Off", "off")]
    [InlineData("--Mesh:Ensemble:Gate=Uniform", "uniform")]
    [InlineData("--Mesh:Ensemble:Deterministic=true", "deterministic")]
    public async Task Where_feedback_has_no_say_it_is_kept_and_the_status_says_why(string setting, string why)
    {
        await using var router = await LearningRouter.StartAsync(settings: setting);
        await router.PreferAsync("gamma", rounds: 1);
        Assert.Equal(Alike, (await router.AskAsync()).Weights);
        var status = await router.StatusAsync();
        Assert.Contains(why, status.Idle);
        Assert.Equal(4, status.Lessons);
    }

    [Fact]
    public async Task A_request_can_stay_out_of_it_and_the_meshs_own_work_does()
    {
        await using var router = await LearningRouter.StartAsync();
        await router.PreferAsync("gamma");
        foreach (var mesh in new object[] { new { trace = true, learning = false }, new { trace = true, background = true } })
        {
            var (id, weights) = await router.AskAsync(mesh: mesh);
            Assert.Equal(Alike, weights);
            Assert.Equal("unknown_answer", await router.RateAsync(id, "up"));
        }
    }

    [Fact]
    public async Task People_turn_it_off_leave_out_a_period_and_take_that_back()
    {
        await using var router = await LearningRouter.StartAsync();
        await router.PreferAsync("gamma");
        var learned = await router.SelectAsync();
        Assert.Equal("gamma", learned[0].Expert);
        Assert.NotEqual(Alike, learned);

        await GovernAsync(1, new() { Learning = new() { Method = LearningMethod.Off } });
        Assert.Equal(Alike, await router.SelectAsync());
        await GovernAsync(2, new() { Learning = new() { Ignored = [new(0, long.MaxValue)] } });
        Assert.Equal(Alike, await router.SelectAsync());
        Assert.Equal(12, (await router.StatusAsync()).Ignored);
        await GovernAsync(3, new() { Phase = 1 });
        Assert.Equal(Alike, await router.SelectAsync());
        await GovernAsync(4, new() { Phase = 2, Learning = new() { Ignored = [new(0, 1)] } });
        Assert.Equal(learned, await router.SelectAsync());
        await GovernAsync(5, new() { Phase = 3 });
        Assert.Equal("gamma", (await router.SelectAsync())[0].Expert);

        Task GovernAsync(long version, RoutingSettings routing) => router.Host.GovernAsync(Configurations.Of(version, routing));
    }

    [Fact]
    public async Task Each_side_of_a_canary_has_its_own_settings()
    {
        await using var router = await LearningRouter.StartAsync();
        await router.PreferAsync("gamma");
        await router.Host.GovernAsync(Configurations.Of(1, new() { Learning = new() { Method = LearningMethod.Off } }, new(1, Configurations.Proposal, new())));
        Assert.Equal(Alike, await router.SelectAsync());
        Assert.NotEqual(Alike, (await router.AskAsync()).Weights);
    }

    [Theory]
    [InlineData("/v1/completions", """{"model":"mesh","max_tokens":1,"prompt":"What is 17 + 25?"}""")]
    [InlineData("/v1/responses", """{"model":"mesh","max_output_tokens":16,"instructions":"Be brief.","input":"What is 17 + 25?"}""")]
    [InlineData("/v1/messages", """{"model":"mesh","max_tokens":1,"system":"Be brief.","messages":[{"role":"user","content":"What is 17 + 25?"}]}""")]
    public async Task Answers_of_every_API_can_be_rated(string path, string body)
    {
        await using var router = await LearningRouter.StartAsync();
        var answer = await router.Host.AskAsync(path, System.Text.Json.JsonDocument.Parse(body).RootElement);
        Assert.Equal("yes", await router.RateAsync(answer.GetProperty("id").GetString()!, "up"));
        Assert.Equal(Mesh.Learning.Questions.QuestionReader.Read(LearningRouter.Sum, false).Embedding, Assert.Single(await router.ExportAsync()).Decision.Question.Embedding);
    }
}
