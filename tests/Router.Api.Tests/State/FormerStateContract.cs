using System.Text.Json.Nodes;
using Mesh.Features.Responses;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Options;
using Router.Api.Tests.Workers.Sidecars;

namespace Router.Api.Tests.State;

/// <summary>What routers kept in Dapr's state before format 48.</summary>
public abstract class FormerStateContract : StateStoreTest
{
    /// <summary>The router died after it had committed a change, which the first page has got, and the second has not.</summary>
    private protected const string Stored = """
        {
          "memories": {"version": 9, "pages": [9, 9], "format": 10, "pending": {"removed": ["m2"], "cleared": ["bob:1"], "added": [
            {"id": "m4", "owner": "ann:1", "page": 0}, {"id": "m5", "owner": "ann:1", "page": 1}]}},
          "memories-0": {"version": 9, "memories": [{"id": "m1", "owner": "ann:1", "page": 0}, {"id": "m4", "owner": "ann:1", "page": 0}]},
          "memories-1": {"version": 5, "memories": [
            {"id": "m2", "owner": "ann:1", "page": 1}, {"id": "m3", "owner": "bob:1", "page": 1}, {"id": "m6", "owner": "cy:1", "page": 1}]},
          "learning-local.index": {"stamps": []},
          "learning-local.lessons-63": {"format": 2, "lessons": [{"lesson": {"answer": "a", "person": "ann", "keyFingerprint": "1"}, "isDue": false}]},
          "api-keys": {"lines": [], "revoked": ["hash"]},
          "sign-in-1": ["ann"],
          "response-resp_1": {"owner": null, "before": [], "input": [], "response": {"output": []}, "images": [{"item": 0, "index": 0, "length": 3}]},
          "response-resp_1-image-0-0-0": "AQID"
        }
        """;

    private protected FormerStateContract(SidecarProcesses? sidecar, string? missing) : base(sidecar, missing)
    {
    }

    // One test, as a sidecar takes seconds to start.
    [SkippableFact]
    public async Task Known_keys_are_moved_and_the_others_are_read_there_until_they_have_expired()
    {
        Skip.If(Missing is not null, Missing);
        var (dapr, time) = (Open(), new TestClock(DateTimeOffset.UtcNow));
        await FillAsync(dapr);
        using var store = new TestStore();
        using FormerState former = new(store, "local", TimeSpan.FromDays(100), time, (IFormerStore)dapr),
            other = new(store, "local", default, time, (IFormerStore)dapr);
        await Task.WhenAll(former.WaitForMoveAsync(default).AsTask(), other.WaitForMoveAsync(default).AsTask());
        await AssertMovedAsync(store, dapr);

        var (state, responses) = (new SqlState(store, former, time), new ResponseStore(store, former, Options.Create(new RouterOptions()), time));
        Assert.Equal(["ann"], (await state.ReadAsync<string[]>("sign-in-1", default)).Value!);
        await state.PutAsync<string[]>("sign-in-1", [], TimeSpan.FromMinutes(1), default);
        time.Advance(TimeSpan.FromDays(99));
        Assert.Null((await state.ReadAsync<string[]>("sign-in-1", default)).Value);
        var images = (await responses.LoadAsync("resp_1", default))!.Images!;
        Assert.True(await responses.HasImagesAsync("resp_1", images, default));
        Assert.Equal([1, 2, 3], await responses.LoadImageAsync("resp_1", images[0], default));
        await responses.DeleteAsync("resp_1", default);
        Assert.Equal((null, null), (await responses.LoadAsync("resp_1", default), await responses.LoadImageAsync("resp_1", images[0], default)));
        time.Advance(TimeSpan.FromDays(1));
        Assert.False(await former.MayHaveAnyAsync(default));
    }

    private protected static async Task FillAsync(IStateStore dapr)
    {
        foreach (var (key, value) in JsonNode.Parse(Stored)!.AsObject())
            Assert.True(await dapr.TryWriteAsync(key, value!, (await dapr.ReadAsync<JsonNode>(key, default)).Tag, default));
    }

    private protected static async Task AssertMovedAsync(Database store, IStateStore dapr)
    {
        Assert.Equal(["m1", "m4", "m5", "m6", "local a ann of ann:1", "api-keys"], await store.TextsAsync(
            "SELECT id FROM memories ORDER BY id; SELECT id || ' of ' || owner FROM training_examples; SELECT name FROM entries"));
        foreach (var key in new[] { "memories", "memories-0", "memories-1", "learning-local.index", "learning-local.lessons-63" })
            Assert.Null((await dapr.ReadAsync<JsonNode>(key, default)).Value);
    }

    private protected virtual IStateStore Open() => new DaprState(Client, "statestore", TimeSpan.FromMinutes(1), TimeProvider.System, isPrivate: true);
}

public sealed class FormerStateInMemoryTests() : FormerStateContract(null, null)
{
    [Fact]
    public async Task A_router_that_dies_at_any_step_of_the_move_loses_nothing_and_brings_nothing_back()
    {
        for (var (last, hasDied) = (0, true); hasDied; last++)
        {
            var (dapr, steps) = (new MemoryState(), 0);
            await FillAsync(dapr);
            using var store = new TestStore();
            await store.OpenAsync();
            store.Before = dapr.Before = isWrite => _ = isWrite && steps++ >= last ? throw new StateStoreException("Killed.") : 0;
            hasDied = await Record.ExceptionAsync(MoveAsync) is not null;
            store.Before = dapr.Before = null;
            await MoveAsync();
            await AssertMovedAsync(store, dapr);

            await store.ChangeAsync("DELETE FROM memories; DELETE FROM imports WHERE name = 'dapr local'");
            await MoveAsync();
            Assert.Equal(0, await store.CountAsync("memories"));

            async Task MoveAsync()
            {
                using var former = new FormerState(store, "local", default, TimeProvider.System, dapr);
                await former.WaitForMoveAsync(default);
            }
        }
    }

    private protected override IStateStore Open() => new MemoryState();
}

public sealed class FormerStateOnTheEmbeddedSidecarTests() : FormerStateContract(new EmbeddedProcesses { ApiToken = "token" }, null);

[Trait("Suite", "Full")]
public sealed class FormerStateOnDaprdTests()
    : FormerStateContract(DaprPrograms.Missing is null ? new DaprdProcesses { ApiToken = "token" } : null, DaprPrograms.Missing);

[Trait("Suite", "Full")]
public sealed class FormerStateOnRedisTests() : FormerStateContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Redis))
{
    protected override string Server => StoreServer.Redis;
}

[Trait("Suite", "Full")]
public sealed class FormerStateOnPostgresTests() : FormerStateContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Postgres))
{
    protected override string Server => StoreServer.Postgres;
}
