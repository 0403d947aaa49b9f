using System.Text.Json.Nodes;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Storage;
using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Store;
using Microsoft.Extensions.Options;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

public sealed class TrainingSetTests
{
    internal static Lesson LessonOf(string answer, string person = "ann") =>
        new(answer, person, DateTimeOffset.UnixEpoch, 1,
            new(LearningMethod.Regression, QuestionReader.Read("Define river.", false), [new("alpha", 0, 1, new(0.5f, 2), 1.25f, 1)]), 0.5);

    internal static TrainingSet Open(Database store, string member = "local", int max = 8192, IFormerStore? dapr = null) => new(
        store, new(store, member, default, TimeProvider.System, dapr), Options.Create(new LearningOptions { Member = member }), TimeProvider.System)
    { MaxLessons = max };

    [Fact]
    public async Task Routers_that_write_at_once_lose_nothing_and_other_members_see_none_of_it()
    {
        using var store = new TestStore();
        using TrainingSet first = Open(store), second = Open(store), stranger = Open(store, "local-2");
        await Task.WhenAll(new[] { first, second }.SelectMany(
            (set, i) => Enumerable.Range(0, 8).Select(n => set.AddAsync(LessonOf($"a{n % 4}", $"p{i}-{n}"), false, default))));
        foreach (var set in new[] { first, second, stranger })
            await set.RefreshAsync(default);
        Assert.Equal((16, 0), (first.Lessons.Count, stranger.Lessons.Count));
        Assert.Equal(first.Lessons.Select(l => l.Person), second.Lessons.Select(l => l.Person));
    }

    [Theory, InlineData("bob", null, "first flood5 flood6 flood7"), InlineData("ann", "other", "first flood4 flood5 flood6 flood7")]
    public async Task A_flood_pushes_out_nothing_of_another_person_or_pool(string person, string? pool, string left)
    {
        using var store = new TestStore();
        using var set = Open(store, max: 4);
        await set.AddAsync(LessonOf("first"), false, default);
        for (var i = 0; i < 8; i++)
            await set.AddAsync(LessonOf($"flood{i}", person) with { Decision = LessonOf("").Decision with { Pool = pool } }, false, default);
        Assert.Equal(left, string.Join(' ', set.Lessons.Select(lesson => lesson.Answer)));
    }

    [Fact]
    public async Task A_stored_page_opens()
    {
        var page = JsonNode.Parse("""
            {"format":2,"lessons":[{"lesson":{"answer":"a","person":"ann","at":"1970-01-01T00:00:00+00:00","reward":-1,"decision":{"method":"swarm_memories","question":
            {"embedding":"AH8=","length":0.25,"foreign":0,"digits":0.5,"symbols":0,"tools":true},"parts":[{"expert":"alpha","prior":3,"gate":1,"belief":{"mean":0.5,"spread":2},
            "bonus":1.25,"share":1}],"note":"n"},"chance":0.5,"weight":0.5},"isDue":true}]}
            """)!;
        var dapr = new MemoryState();
        foreach (var key in new[] { "index", "lessons-7" })
            await dapr.TryWriteAsync($"learning-local.{key}", page, "", default);
        using var store = new TestStore();
        using var set = Open(store, dapr: dapr);
        await set.RefreshAsync(default);
        var (lesson, isDue) = (Assert.Single(set.Lessons), set.Due is [_]);
        Assert.Equal(new("a", "ann", DateTimeOffset.UnixEpoch, -1, lesson.Decision, 0.5) { Weight = 0.5f }, lesson);
        Assert.Equal((true, LearningMethod.SwarmMemories, "n"), (isDue, lesson.Decision.Method, lesson.Decision.Note));
        Assert.Equal(new("alpha", 3, 1, new(0.5f, 2), 1.25f, 1), Assert.Single(lesson.Decision.Parts));
        Assert.True(lesson.Decision.Question is { Embedding: [0, 127], Length: 0.25f, Digits: 0.5f, Tools: true });
    }
}
