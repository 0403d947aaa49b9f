using Mesh.Features.Learning.Storage;
using Mesh.Learning.Choices;
using Mesh.Store;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Router.Api.Tests.Workers.Sidecars;

namespace Router.Api.Tests.Features.Learning;

public abstract class LearningStoreContract : StateStoreTest
{
    private protected LearningStoreContract(SidecarProcesses? sidecar, string? missing) : base(sidecar, missing)
    {
    }

    // One test, as a sidecar takes seconds to start.
    [SkippableFact]
    public async Task Routers_that_write_at_once_lose_nothing_and_other_members_see_none_of_it()
    {
        Skip.If(Missing is not null, Missing);
        var store = Store("one");
        Assert.True(await store.TryWriteAsync("key", TrainingIndex.Empty, (await store.ReadAsync<TrainingIndex>("key", default)).Tag, default));
        Assert.False(await store.TryWriteAsync("key", TrainingIndex.Empty, "", default));

        var decision = TrainingSetTests.LessonOf("a").Decision;
        await store.PutAsync([KeyValuePair.Create("d1", decision), KeyValuePair.Create("d2", decision)], TimeSpan.FromHours(1), default);
        Assert.Equal(decision.Parts, (await Store("one").ReadAsync<Decision>("d2", default)).Value!.Parts);

        await store.PutAsync([KeyValuePair.Create("d3", decision)], TimeSpan.FromSeconds(1), default);
        await Eventually.HoldsAsync(async () => this is LearningStoreInMemoryTests || (await store.ReadAsync<Decision>("d3", default)).Value is null);

        var time = TimeProvider.System;
        using TrainingSet first = new(Store("one"), time), second = new(Store("one"), time), stranger = new(Store("other"), time);
        // The same answers, so the same pages.
        await Task.WhenAll(new[] { first, second }.SelectMany(
            (book, i) => Enumerable.Range(0, 8).Select(n => book.AddAsync(TrainingSetTests.LessonOf($"a{n % 4}", $"p{i}-{n}"), false, default))));
        foreach (var book in new[] { first, second, stranger })
            await book.RefreshAsync(whole: false, default);
        Assert.Equal((16, 0), (first.Lessons.Count, stranger.Lessons.Count));
        Assert.Equal(first.Lessons.Select(l => l.Person), second.Lessons.Select(l => l.Person));
    }

    private protected virtual IStateStore Store(string member) =>
        new DaprState(Client, "statestore", TimeSpan.FromMinutes(1), TimeProvider.System, $"learning-{member}.");
}

public sealed class LearningStoreOnTheEmbeddedSidecarTests() : LearningStoreContract(new EmbeddedProcesses { ApiToken = "token" }, null);

[Trait("Suite", "Full")]
public sealed class LearningStoreOnDaprdTests() : LearningStoreContract(DaprPrograms.Missing is null ? new DaprdProcesses { ApiToken = "token" } : null, DaprPrograms.Missing);

[Trait("Suite", "Full")]
public sealed class LearningStoreOnRedisTests() : LearningStoreContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Redis))
{
    protected override string Server => StoreServer.Redis;
}

[Trait("Suite", "Full")]
public sealed class LearningStoreOnPostgresTests() : LearningStoreContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Postgres))
{
    protected override string Server => StoreServer.Postgres;
}

public sealed class LearningStoreInMemoryTests() : LearningStoreContract(null, null)
{
    private readonly Dictionary<string, MemoryLearningStore> _members = new() { ["one"] = new(), ["other"] = new() };

    private protected override IStateStore Store(string member) => _members[member];
}
