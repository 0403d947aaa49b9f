using Mesh.Features.Learning.Settings;
using Mesh.Learning.Lessons;
using Mesh.Platform.Keys;
using Mesh.Store;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Storage;

/// <param name="IsDue">The learner that advised the answer has not had it yet.</param>
public sealed record StoredExample(Lesson Lesson, bool IsDue);

/// <summary>All lessons of this member. Routers that have read the same rows have the same lessons in the same order.</summary>
public sealed class TrainingSet(Database database, FormerState former, IOptions<LearningOptions> options, TimeProvider time)
    : TableCache<StoredExample>(database, former, Tables.TrainingExamples, time, $"{options.Value.Member} ")
{
    /// <summary>Another list is in <see cref="Lessons"/>. Whoever changed it waits for the listeners.</summary>
    public event Action? Changed;

    /// <summary>Of one pool. All together may have three times as many.</summary>
    public int MaxLessons { get; init; } = 8192;

    /// <summary>Oldest first. The same list as long as nothing changes.</summary>
    public IReadOnlyList<Lesson> Lessons { get; private set; } = [];

    /// <summary>See <see cref="StoredExample.IsDue"/>.</summary>
    public IReadOnlyList<Lesson> Due { get; private set; } = [];

    /// <summary>A full set drops the oldest lesson of whoever has most in its largest pool: a flood pushes out nobody else's.</summary>
    public Task AddAsync(Lesson lesson, bool isDue, CancellationToken cancellationToken) => ChangeAsync(_ =>
    {
        List<Lesson> all = [.. Lessons.Where(kept => !lesson.Replaces(kept)), lesson];
        var largest = all.GroupBy(kept => kept.Decision.Pool).MaxBy(pool => pool.Count())!;
        var dropped = largest.Count() > MaxLessons || all.Count > 3 * MaxLessons
            ? largest.GroupBy(kept => kept.Person).MaxBy(person => person.Count())!.First()
            : lesson;
        return new([new(lesson, isDue)], [IdOf(lesson), IdOf(dropped)]);
    }, cancellationToken);

    /// <summary>Its learner has had it. A newer one that took its place stays due.</summary>
    public Task SettleAsync(Lesson lesson, CancellationToken cancellationToken) => ChangeAsync(_ =>
        Due.FirstOrDefault(due => due.Replaces(lesson) && (due.At, due.Reward) == (lesson.At, lesson.Reward)) is { } kept
            ? new([new(kept, IsDue: false)], [IdOf(kept)])
            : null, cancellationToken);

    public Task RemoveAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken) =>
        ChangeAsync(_ => new([], [.. lessons.Select(IdOf)]), cancellationToken);

    protected override (string Id, string Owner) KeyOf(StoredExample row) =>
        (IdOf(row.Lesson), Caller.OwnerOf(row.Lesson.Person, row.Lesson.KeyFingerprint));

    protected override void OnChanged(StoredExample[] before, StoredExample[] after)
    {
        var all = Rows.OrderBy(kept => kept.Lesson.At).ThenBy(kept => kept.Lesson.Answer, StringComparer.Ordinal)
            .ThenBy(kept => kept.Lesson.Person, StringComparer.Ordinal).ToList();
        (Lessons, Due) = ([.. all.Select(kept => kept.Lesson)], [.. all.Where(kept => kept.IsDue).Select(kept => kept.Lesson)]);
        Changed?.Invoke();
    }

    private string IdOf(Lesson lesson) => $"{options.Value.Member} {lesson.Answer} {lesson.Person}";
}
