using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Ensemble.Gating;
using Mesh.Features.Learning.Storage;
using Mesh.Learning.Evaluation;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;
using Mesh.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

/// <summary>Format 6: a rating keeps the reader's hidden state.</summary>
public sealed class SixthFormatTests
{
    private static readonly StateSketch State = StateSketch.Of(new("generalist", new[] { 0.6f, 0.8f }))!;

    [Fact]
    public async Task Ratings_of_format_3_give_the_bonuses_that_their_release_gave_also_where_the_question_has_a_state()
    {
        using var store = new TestStore();
        using var book = TrainingSetTests.Open(store, dapr: await ReleasedAsync());
        await book.RefreshAsync(default);
        Assert.Equal(9, book.Lessons.Count);
        var model = RegressionModel.Of(book.Lessons);
        var bonuses = book.Lessons.Select(lesson => lesson.Decision).Where(decision => decision.Parts.Count > 1).SelectMany(decision =>
        {
            var beliefs = PastTraffic.BeliefsOf(model, decision with { Question = decision.Question with { State = State } });
            return decision.Parts.Zip(beliefs, (part, belief) => (part.Expert, Bonus: belief.Expected() - beliefs.Average(b => b.Expected())));
        }).ToLookup(b => b.Expert, b => b.Bonus);
        // What that release answered at /mesh/learning.
        Assert.Equal([0.611, -1.028, 0.104], ((string[])["generalist", "lexicon", "unix"]).Select(expert => Math.Round(bonuses[expert].Average(), 3)));
    }

    [Fact]
    public async Task A_stored_lesson_keeps_its_state()
    {
        using var store = new TestStore();
        using var set = TrainingSetTests.Open(store);
        var old = TrainingSetTests.LessonOf("a");
        await set.AddAsync(old with { Decision = old.Decision with { Question = old.Decision.Question with { State = State } } }, isDue: false, default);
        Assert.Equal(State.Values, set.Lessons.Single().Decision.Question.State!.Values);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_router_learns_from_states_what_the_words_do_not_say_and_forgets_it()
    {
        using var folder = new TemporaryFolder();
        var gate = Path.Combine(folder.Path, "gate.json");
        var map = new QuestionMap("alpha", 1, [0, 0, 0, 0], MemoryMarshal.AsBytes<float>(new float[8]).ToArray());
        new GateModel(ScriptedWorkers.Tokenizer.Fingerprint, ["alpha", "beta", "gamma", "delta"], [], [0, 0, 0, 0], 0, 0.999, 1, map).Save(gate, null);
        await using var router = await LearningRouter.StartAsync(settings: $"--Mesh:GateFile={gate}");
        // All numbers are the same hashed word, so only the state says whose question it is.
        const string OfBeta = "What is 1?", OfGamma = "What is 2?";
        router.Host.Experts.OnRead = (_, text, _) => Task.FromResult<float[]>([0.96f, ScriptedWorkers.Tokenizer.Decode(text).Contains("1?") ? 0.28f : -0.28f]);
        var before = await router.SelectAsync(OfGamma);

        for (var i = 0; i < 80; i++)
        {
            var (id, weights) = await router.AskAsync($"What is {i}{1 + i % 2}?");
            Assert.Equal("yes", await router.RateAsync(id, weights[0].Expert == (i % 2 == 0 ? "beta" : "gamma") ? "up" : "down"));
        }
        Assert.Equal(("beta", "gamma"), ((await router.SelectAsync(OfBeta))[0].Expert, (await router.SelectAsync(OfGamma))[0].Expert));
        Assert.All(await router.ExportAsync(), lesson => Assert.Equal(("alpha", 2), lesson.Decision.Question.State!.Source));
        Assert.Equal(40, (await router.StatusAsync()).Experts.Single(expert => expert.Expert == "beta").LedNow);
        Assert.NotNull(JsonSerializer.Deserialize(await router.Client.GetStringAsync("/mesh/learning/evaluation"), LearningJson.Default.TrafficEvaluation)!.Regression);

        await router.ForgetAsync();
        Assert.Equal(before, await router.SelectAsync(OfGamma));
    }

    /// <summary><c>format-3.json</c> holds the pages and their index from the state store in tests/released/data/format-3.tar.gz, which commit 9830ebfe wrote.</summary>
    private static async Task<MemoryState> ReleasedAsync()
    {
        var store = new MemoryState();
        var path = Path.Combine(Checkout.Root, "tests", "Router.Api.Tests", "Features", "Learning", "format-3.json");
        foreach (var (key, value) in JsonNode.Parse(await File.ReadAllTextAsync(path))!.AsObject())
            await store.TryWriteAsync($"learning-local.{key}", value!, "", default);
        return store;
    }
}
