using System.Collections.Concurrent;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Storage;
using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;
using Mesh.Learning.Lessons;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Teaching;

/// <summary>
/// The regression of each pool's lessons, as people's settings let them count. It is fitted anew from all lessons when they change, so a lesson that is forgotten or
/// ignored leaves no trace. Answers use the old fit meanwhile. In phase 3 the other members' sums are added, once the shared model is here.
/// </summary>
public sealed class Regressions
{
    /// <summary>Both sides of a canary, before and after a change, for each pool.</summary>
    private const int MaxKept = 4, MaxPools = 64;

    private static readonly LearningSettings None = new();

    private readonly PoolArtifacts _pools;
    private readonly string _member;
    private Fits _fits;

    public Regressions(TrainingSet examples, PoolArtifacts pools, IOptions<LearningOptions> options)
    {
        (_pools, _member) = (pools, options.Value.Member);
        _fits = new(examples.Lessons, []);
        examples.Changed += () => Refit(examples.Lessons);
    }

    /// <summary>The lessons that count.</summary>
    public static IReadOnlyList<Lesson> Counted(IReadOnlyList<Lesson> lessons, LearningSettings? settings) =>
        settings?.Ignored is null ? lessons : [.. lessons.Where(lesson => !settings.Ignores(lesson.At))];

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<Lesson> LessonsOf(PoolKey pool) => Volatile.Read(ref _fits).Of(pool);

    public RegressionModel For(SessionSnapshot routing)
    {
        var (settings, phase) = (routing.Learning, routing.Phase.Effective);
        var pool = phase == PhaseTable.Pooling && settings?.Pool is { } hash ? _pools.Find(hash) : null;
        var (fits, key) = (Volatile.Read(ref _fits), new Key(routing.Pool, settings ?? None, pool ?? Pool.Empty));
        if (fits.Models.TryGetValue(key, out var model))
            return model;
        if (fits.Models.Count >= MaxKept * MaxPools)
            fits.Models.Clear();
        if (fits.Models.Keys.Where(other => other.Owner == key.Owner).ToArray() is { Length: >= MaxKept } old)
            Array.ForEach(old, other => fits.Models.TryRemove(other, out _));
        return fits.Models[key] = Fit(fits.Lessons, key);
    }

    private void Refit(IReadOnlyList<Lesson> lessons) =>
        Volatile.Write(ref _fits, new(lessons, new(Volatile.Read(ref _fits).Models.Keys.Select(key => KeyValuePair.Create(key, Fit(lessons, key))))));

    /// <summary>This member's own lessons count as they are now, without a cap, and not a second time through the pool.</summary>
    private RegressionModel Fit(IReadOnlyList<Lesson> lessons, Key key) =>
        RegressionModel.Of(Counted(Of(lessons, key.Owner), key.Settings), key.Pool.Without([_member, .. key.Settings.Expelled ?? []]).Total);

    private static IReadOnlyList<Lesson> Of(IReadOnlyList<Lesson> lessons, PoolKey pool) => [.. lessons.Where(lesson => pool.Is(lesson.Decision.Pool))];

    private readonly record struct Key(PoolKey Owner, LearningSettings Settings, Pool Pool);

    private sealed record Fits(IReadOnlyList<Lesson> Lessons, ConcurrentDictionary<Key, RegressionModel> Models)
    {
        private readonly ConcurrentDictionary<PoolKey, IReadOnlyList<Lesson>> _byPool = new();

        public IReadOnlyList<Lesson> Of(PoolKey pool) => _byPool.GetOrAdd(pool, static (key, all) => Regressions.Of(all, key), Lessons);
    }
}
