using System.Collections.Concurrent;
using Mesh.Features.Learning.Storage;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

/// <summary>Feedback becomes a lesson once, for all routers and for good, until it is taken back.</summary>
public sealed class TrainerTests
{
    [Fact]
    public async Task What_one_router_learned_another_has_and_so_has_one_that_starts_later()
    {
        using var store = new TestStore();
        await using var second = await LearningRouter.StartAsync(store);
        (string, double)[] learned;
        string unrated;
        await using (var first = await LearningRouter.StartAsync(store))
        {
            await first.PreferAsync("delta");
            learned = await first.SelectAsync();
            unrated = (await first.AskAsync()).Id;
        }
        await using var third = await LearningRouter.StartAsync(store);
        foreach (var router in new[] { second, third })
        {
            await Signals.UntilAsync(async () => (await router.ExportAsync()).Count == 12);
            Assert.Equal(learned, await router.SelectAsync());
        }
        Assert.Equal("yes", await third.RateAsync(unrated, "up"));
        await Signals.UntilAsync(async () => (await second.StatusAsync()).Lessons == 13);
    }

    [Fact]
    public async Task A_decision_that_the_store_did_not_take_is_written_when_it_is_back()
    {
        using var store = new TestStore();
        await using var router = await LearningRouter.StartAsync(store);
        await router.AskAsync();
        var decisions = router.Host.Services.GetRequiredService<DecisionLog>();
        await decisions.FlushAsync(default);
        store.IsAway = true;
        await router.AskAsync();
        await Signals.UntilAsync(() => decisions.IsFailing);
        store.IsAway = false;
        await Signals.UntilAsync(async () => await store.CountAsync("decisions") == 2);
    }

    [Fact]
    public async Task Decisions_beyond_the_bound_stay_out_of_the_store_and_can_be_rated_at_their_router()
    {
        using var store = new TestStore();
        await using (var router = await LearningRouter.StartAsync(store, settings: "--Mesh:Learning:DecisionsPerHour=0"))
            Assert.Equal("yes", await router.RateAsync((await router.AskAsync()).Id, "up"));
        Assert.Equal(0, await store.CountAsync("decisions"));
    }

    [Fact]
    public async Task A_second_vote_replaces_the_first_and_what_people_did_counts_half()
    {
        await using var router = await LearningRouter.StartAsync();
        var id = (await router.AskAsync()).Id;
        (string?, string?, float, float)[] votes = [("up", null, 1, 1), ("down", "check", -1, 1), (null, "accepted", 1, 0.5f), (null, "edited", -1, 0.5f)];
        foreach (var (vote, kind, reward, weight) in votes)
        {
            await router.RateAsync(id, vote, kind);
            var lesson = Assert.Single(await router.ExportAsync());
            Assert.Equal((reward, weight), (lesson.Reward, lesson.Weight));
        }
    }

    [Fact]
    public async Task Feedback_that_teaches_nothing_is_kept_and_the_header_says_why()
    {
        using var store = new TestStore();
        await using var router = await LearningRouter.StartAsync(store);
        var id = (await router.AskAsync()).Id;
        Assert.Equal("unknown_answer", await router.RateAsync("a||b", "up"));
        await store.ChangeAsync("ALTER TABLE training_examples RENAME TO away");
        Assert.Equal("unavailable", await router.RateAsync(id, "up"));
        await store.ChangeAsync("ALTER TABLE away RENAME TO training_examples");
        store.IsAway = true;
        Assert.NotEmpty((await router.AskAsync()).Weights);
        await RouterHost.ErrorAsync(await router.Client.DeleteAsync("/mesh/learning/feedback"), 503);
        store.IsAway = false;
        await router.Host.Node.HaltAsync("halt", default);
        Assert.Equal("halted", await router.RateAsync(id, "up"));
        Assert.Empty(await router.ExportAsync());
        Assert.Equal(3, await store.CountAsync("ratings"));
    }

    [Fact]
    public async Task A_learner_that_is_away_holds_up_no_answer_and_gets_its_lessons_from_the_next_router()
    {
        using var store = new TestStore();
        var learner = new Remote { IsAway = true };
        string id;
        await using (var first = await StartAsync())
        {
            id = (await first.AskAsync()).Id;
            Assert.Equal("yes", await first.RateAsync(id, "up"));
            Assert.Equal(1, (await first.StatusAsync()).Waiting);
        }
        learner.IsAway = false;
        await using var next = await StartAsync();
        await Signals.UntilAsync(async () => await next.StatusAsync() is { Lessons: 1, Waiting: 0 });
        Assert.Equal([id], learner.Answers.Keys);

        var (advised, weights) = await next.AskAsync();
        Assert.Equal("beta", weights[0].Expert);
        await next.RateAsync(advised, "up");
        await Signals.UntilAsync(async () => await next.StatusAsync() is { Lessons: 2, Waiting: 0 });
        Assert.Equal("who took part", learner.Answers[advised].Decision.Note);
        await next.ForgetAsync();
        Assert.Empty(learner.Answers);

        Task<LearningRouter> StartAsync() => LearningRouter.StartAsync(
            store, builder => builder.Services.AddKeyedSingleton<ILearner>(LearningMethod.Swarm, learner),
            "--Mesh:Learning:Method=Swarm", "--Mesh:Learning:AdviceTimeout=00:01:00");
    }

    [Fact]
    public async Task A_learner_gets_the_lessons_of_a_flood_with_little_weight()
    {
        using var store = new TestStore();
        var learner = new Remote();
        using var book = TrainingSetTests.Open(store);
        foreach (var (person, i) in Enumerable.Repeat("flood", 39).Concat(["ann", "bob"]).Select((person, i) => (person, i)))
            await book.AddAsync(TrainingSetTests.LessonOf($"a{i}", person), isDue: false, default);
        var last = TrainingSetTests.LessonOf("last", "flood");
        await book.AddAsync(last with { Decision = last.Decision with { Method = LearningMethod.Swarm } }, isDue: true, default);
        await using var router = await LearningRouter.StartAsync(store, builder => builder.Services.AddKeyedSingleton<ILearner>(LearningMethod.Swarm, learner));
        await Signals.UntilAsync(async () => await router.StatusAsync() is { Lessons: 42, Waiting: 0 });
        Assert.Equal(LessonWeights.LeastCap / 40, learner.Answers["last"].Weight);
    }

    private sealed class Remote : ILearner
    {
        public bool IsAway { get; set; }
        public ConcurrentDictionary<string, Lesson> Answers { get; } = [];

        public ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken) =>
            IsAway ? throw new IOException("It is away.") : new(new Advice([.. experts.Select(e => new Belief(e.Expert == "beta" ? 2 : 0, 0))], "who took part"));

        public ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken)
        {
            Answers[lesson.Answer] = IsAway ? throw new IOException("It is away.") : lesson;
            return default;
        }

        public ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
        {
            foreach (var lesson in lessons)
                Answers.TryRemove(lesson.Answer, out _);
            return default;
        }
    }
}
