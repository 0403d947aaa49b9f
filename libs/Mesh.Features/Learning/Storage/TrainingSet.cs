using Mesh.Learning.Lessons;
using Mesh.Store;

namespace Mesh.Features.Learning.Storage;

/// <summary>
/// All lessons of this member. The state store has them, and every router a copy: routers that have read the same pages have the same lessons in the same order.
/// Methods throw <see cref="StateStoreException"/>; what they changed is stored when they return.
/// </summary>
public sealed class TrainingSet([FromKeyedServices(IStateStore.Learning)] IStateStore store, TimeProvider time) : IDisposable
{
    private const string IndexKey = "index";

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly TrainingPage[] _pages = [.. Enumerable.Repeat(TrainingPage.Empty, TrainingPage.Pages)];
    private readonly long[] _stamps = new long[TrainingPage.Pages];

    /// <summary>Another list is in <see cref="Lessons"/>. Whoever changed it waits for the listeners.</summary>
    public event Action? Changed;

    /// <summary>Oldest first. The same list as long as nothing changes.</summary>
    public IReadOnlyList<Lesson> Lessons { get; private set; } = [];

    /// <summary>See <see cref="StoredExample.IsDue"/>.</summary>
    public IReadOnlyList<Lesson> Due { get; private set; } = [];

    /// <summary>The store has been read since the router began.</summary>
    public bool IsLoaded { get; private set; }

    public Task AddAsync(Lesson lesson, bool isDue, CancellationToken cancellationToken) =>
        ChangeAsync([TrainingPage.NumberOf(lesson.Answer)], page => page.With(new(lesson, isDue)), cancellationToken);

    /// <summary>Its learner has had it. A newer one that took its place stays due.</summary>
    public Task SettleAsync(Lesson lesson, CancellationToken cancellationToken) => ChangeAsync([TrainingPage.NumberOf(lesson.Answer)], page => page with
    {
        Lessons = [.. page.Lessons.Select(k => k.Lesson.Replaces(lesson) && (k.Lesson.At, k.Lesson.Reward) == (lesson.At, lesson.Reward) ? k with { IsDue = false } : k)],
    }, cancellationToken);

    public Task RemoveAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
    {
        var gone = lessons.Select(l => (l.Answer, l.Person)).ToHashSet();
        return ChangeAsync(
            [.. lessons.Select(l => TrainingPage.NumberOf(l.Answer)).Distinct()],
            page => page with { Lessons = [.. page.Lessons.Where(k => !gone.Contains((k.Lesson.Answer, k.Lesson.Person)))] }, cancellationToken);
    }

    /// <param name="whole">Every page is read, whatever the index says: a router may have died between writing the two.</param>
    public async Task RefreshAsync(bool whole, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await ReadAsync(whole, cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task ChangeAsync(IReadOnlyList<int> numbers, Func<TrainingPage, TrainingPage> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            // Before the first page: so there is no page without an index, and a mesh without feedback reads one key.
            if (_stamps.All(stamp => stamp == 0))
                await StampAsync(numbers, cancellationToken);
            foreach (var number in numbers)
                await store.UpdateAsync<TrainingPage>(KeyOf(number), page => change(Checked(page)).Marked(), time, cancellationToken);
            await StampAsync(numbers, cancellationToken);
            await ReadAsync(whole: false, cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    private Task StampAsync(IReadOnlyList<int> numbers, CancellationToken cancellationToken) => store.UpdateAsync<TrainingIndex>(
        IndexKey, index => new([.. (index ?? TrainingIndex.Empty).Stamps.Select((old, i) => numbers.Contains(i) ? Random.Shared.NextInt64(1, 1L << 52) : old)]),
        time, cancellationToken);

    private async Task ReadAsync(bool whole, CancellationToken cancellationToken)
    {
        var (index, _) = await store.ReadAsync<TrainingIndex>(IndexKey, cancellationToken);
        var stamps = (index ?? TrainingIndex.Empty).Stamps;
        var read = new Dictionary<int, TrainingPage>();
        for (var number = 0; number < TrainingPage.Pages; number++)
            if (stamps[number] != _stamps[number] || (index is not null && (whole || !IsLoaded)))
                read[number] = Checked((await store.ReadAsync<TrainingPage>(KeyOf(number), cancellationToken)).Value);
        foreach (var (number, page) in read)
            (_pages[number], _stamps[number]) = (page, stamps[number]);
        if (read.Count > 0)
        {
            var all = _pages.SelectMany(page => page.Lessons).OrderBy(kept => kept.Lesson.At).ToList();
            (Lessons, Due) = ([.. all.Select(kept => kept.Lesson)], [.. all.Where(kept => kept.IsDue).Select(kept => kept.Lesson)]);
            Changed?.Invoke();
        }
        IsLoaded = true;
    }

    private static TrainingPage Checked(TrainingPage? page) => page is null or { Format: TrainingPage.WordsFormat or TrainingPage.StatesFormat }
        ? page ?? TrainingPage.Empty
        : throw new StateStoreException($"The stored feedback has format {page.Format}; this build reads formats {TrainingPage.WordsFormat} and {TrainingPage.StatesFormat}.");

    private static string KeyOf(int number) => $"lessons-{number}";
}
