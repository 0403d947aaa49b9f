using Mesh.Features.Learning.Storage;
using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Store;

namespace Router.Api.Tests.Features.Learning;

public sealed class TrainingSetTests
{
    internal static Lesson LessonOf(string answer, string person = "ann") =>
        new(answer, person, DateTimeOffset.UnixEpoch, 1,
            new(LearningMethod.Regression, QuestionReader.Read("Define river.", false), [new("alpha", 0, 1, new(0.5f, 2), 1.25f, 1)]), 0.5);

    [Fact]
    public async Task A_router_that_dies_at_any_call_of_the_store_loses_nothing_that_it_acknowledged()
    {
        for (var last = 0; ; last++)
        {
            var (store, calls, acknowledged) = (new MemoryLearningStore(), 0, new List<string>());
            store.Before = (_, _) => _ = calls++ >= last ? throw new StateStoreException("Killed.") : 0;
            using var dying = new TrainingSet(store, TimeProvider.System);
            var fault = await Record.ExceptionAsync(async () =>
            {
                foreach (var answer in (string[])["a", "b", "c"])
                {
                    await dying.AddAsync(LessonOf(answer), isDue: false, default);
                    acknowledged.Add(answer);
                }
            });
            store.Before = null;
            using var next = new TrainingSet(store, TimeProvider.System);
            await next.RefreshAsync(whole: false, default);
            Assert.Superset(acknowledged.ToHashSet(), next.Lessons.Select(l => l.Answer).ToHashSet());
            // Who was not answered sends it again.
            await next.AddAsync(LessonOf("c"), isDue: false, default);
            Assert.Single(next.Lessons, l => l.Answer == "c");
            if (fault is null)
                return;
        }
    }

    [Fact]
    public void A_flood_pushes_out_only_its_own_lessons()
    {
        var page = TrainingPage.Empty.With(new(LessonOf("first", "ann"), false));
        for (var i = 0; i < 3 * TrainingPage.MaxLessons; i++)
            page = page.With(new(LessonOf($"flood{i}", "bob"), false));
        Assert.Equal((TrainingPage.MaxLessons, "first", "flood383"), (page.Lessons.Count, page.Lessons[0].Lesson.Answer, page.Lessons[^1].Lesson.Answer));
    }

    [Fact]
    public void A_flood_in_one_pool_pushes_out_nothing_of_another()
    {
        var page = Enumerable.Range(0, TrainingPage.MaxLessons).Aggregate(TrainingPage.Empty, (full, i) => full.With(new(LessonOf($"old{i}"), false)));
        for (var i = 0; i < 3 * TrainingPage.MaxLessons; i++)
            page = page.With(new(LessonOf($"flood{i}") with { Decision = LessonOf("").Decision with { Pool = "other" } }, false));
        Assert.Equal([TrainingPage.MaxLessons, TrainingPage.MaxLessons], page.Lessons.CountBy(kept => kept.Lesson.Decision.Pool ?? "").Select(pool => pool.Value));
    }

    [Fact]
    public async Task A_page_of_a_later_format_is_left_as_it_is()
    {
        var store = new MemoryLearningStore();
        await store.TryWriteAsync($"lessons-{TrainingPage.NumberOf("a")}", TrainingPage.Empty with { Format = 7 }, "", default);
        using var book = new TrainingSet(store, TimeProvider.System);
        Assert.Contains("format 7", (await Assert.ThrowsAsync<StateStoreException>(() => book.AddAsync(LessonOf("a"), isDue: false, default))).Message);
    }

    [Fact]
    public void A_stored_page_opens()
    {
        var page = System.Text.Json.JsonSerializer.Deserialize<TrainingPage>("""
            {"format":2,"lessons":[{"lesson":{"answer":"a","person":"ann","at":"1970-01-01T00:00:00+00:00","reward":-1,"decision":{"method":"swarm_memories","question":
            {"embedding":"AH8=","length":0.25,"foreign":0,"digits":0.5,"symbols":0,"tools":true},"parts":[{"expert":"alpha","prior":3,"gate":1,"belief":{"mean":0.5,"spread":2},
            "bonus":1.25,"share":1}],"note":"n"},"chance":0.5,"weight":0.5},"isDue":true}]}
            """, System.Text.Json.JsonSerializerOptions.Web)!;
        var (lesson, isDue) = Assert.Single(page.Lessons);
        Assert.Equal(new("a", "ann", DateTimeOffset.UnixEpoch, -1, lesson.Decision, 0.5) { Weight = 0.5f }, lesson);
        Assert.Equal((true, LearningMethod.SwarmMemories, "n"), (isDue, lesson.Decision.Method, lesson.Decision.Note));
        Assert.Equal(new("alpha", 3, 1, new(0.5f, 2), 1.25f, 1), Assert.Single(lesson.Decision.Parts));
        Assert.True(lesson.Decision.Question is { Embedding: [0, 127], Length: 0.25f, Digits: 0.5f, Tools: true });
    }
}
