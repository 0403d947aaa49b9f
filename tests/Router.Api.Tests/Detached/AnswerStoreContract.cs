using System.Text;
using Mesh.Features.Detached;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Detached;

public abstract class AnswerStoreContract(PostgresServer? server) : DatabaseTest(server)
{
    private static readonly AnswerLimits Limits = new() { MaxUserBytes = 250, MaxStoreAnswers = 3 };
    private static readonly string[] Ann = ["ann:0", "ann:1"];

    private readonly FakeTimeProvider _time = new();

    [SkippableFact]
    public async Task Events_are_read_from_any_number_and_a_repeated_batch_doubles_none()
    {
        var store = await StoreAsync();
        await store.WriteAsync([Batch("a", 0, 2)], default);
        await store.WriteAsync([Batch("a", 0, 3)], default);
        Assert.Equal(new("a", 3, null), await store.FindAsync("a", Ann, default));
        await store.WriteAsync([Batch("a", 3, 5, AnswerEnd.Told)], default);
        await store.WriteAsync([Batch("a", 3, 5, AnswerEnd.Told)], default);
        for (var start = 0; start <= 6; start++)
        {
            var page = await store.ReadAsync("a", Ann, start, default);
            Assert.Equal(Events(0, 5).Skip(start), page!.Events);
            Assert.Equal(AnswerEnd.Told, page.End);
        }
        Assert.Null(await store.ReadAsync("a", ["ben:1"], 0, default));
    }

    [SkippableFact]
    public async Task Its_router_hears_of_a_cancellation_and_of_a_deletion()
    {
        var store = await StoreAsync();
        Assert.Equal<IEnumerable<AnswerEnd?>>([null, null], await store.WriteAsync([Batch("a", 0, 1), Batch("b", 0, 1, owner: "ben:1")], default));
        await store.AskToCancelAsync("a", default);
        await store.DeleteAsync(["ben:1"], ["a", "b"], default);
        Assert.Equal<IEnumerable<AnswerEnd?>>([AnswerEnd.Cancelled, AnswerEnd.Cancelled], await store.WriteAsync([Batch("a", 1, 2), Batch("b", 1, 2, owner: "ben:1")], default));
        Assert.Equal(["ann:1"], await (await OpenAsync()).OwnersAsync("answers"));
    }

    [SkippableFact]
    public async Task An_expired_claim_means_failed_also_if_its_router_comes_back()
    {
        var store = await StoreAsync();
        await store.WriteAsync([Batch("a", 0, 1)], default);
        _time.Advance(Limits.ClaimLifetime);
        Assert.Null((await store.FindAsync("a", Ann, default))!.End);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(AnswerEnd.Lost, (await store.ReadAsync("a", Ann, 0, default))!.End);
        Assert.Equal<IEnumerable<AnswerEnd?>>([AnswerEnd.Lost], await store.WriteAsync([Batch("a", 1, 2)], default));
        Assert.Equal(new("a", 1, AnswerEnd.Lost), await store.FindAsync("a", Ann, default));
    }

    [SkippableFact]
    public async Task The_oldest_that_have_ended_make_room_and_all_expire()
    {
        var store = await StoreAsync();
        foreach (var id in new[] { "runs", "a", "b", "c", "of ben", "of cy" })
        {
            await store.WriteAsync([Batch(id, 0, 1, id == "runs" ? null : AnswerEnd.Told, id.Contains(' ') ? id : "ann:1")], default);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal(["runs", "b", "c"], (await store.ListAsync(Ann, default)).Select(one => one.Id));
        await store.SweepAsync(default);
        Assert.Equal(["runs", "c"], (await store.ListAsync(Ann, default)).Select(one => one.Id));
        _time.Advance(Limits.Retention);
        Assert.Null(await store.FindAsync("c", Ann, default));
        await store.SweepAsync(default);
        Assert.Equal(0, await (await OpenAsync()).CountAsync("answer_batches"));
    }

    private static byte[][] Events(int start, int stop) =>
        [.. Enumerable.Range(start, stop - start).Select(i => Encoding.UTF8.GetBytes($"event: e\ndata: \"größer 😀 {i}\"\n\n"))];

    private async Task<AnswerStore> StoreAsync() => new(await OpenAsync(), Limits, _time);

    private AnswerBatch Batch(string id, int start, int stop, AnswerEnd? end = null, string owner = "ann:1") =>
        new(id, owner, _time.GetUtcNow(), start == 0, start, new(Events(start, stop), end), 100);
}

public sealed class AnswerFileTests() : AnswerStoreContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedAnswerStoreTests(PostgresServer server) : AnswerStoreContract(server);
