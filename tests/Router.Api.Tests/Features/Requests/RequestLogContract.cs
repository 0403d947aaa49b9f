using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Storage;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Requests;

/// <summary>What holds on SQLite and on PostgreSQL.</summary>
public abstract class RequestLogContract(PostgresServer? server) : DatabaseTest(server), IAsyncLifetime
{
    private protected FakeTimeProvider Time { get; } = new();
    private protected RequestLog Log { get; private set; } = null!;
    private protected RequestStore? Store { get; private set; }
    private protected Database Database { get; private set; } = null!;
    private protected string Folder => Path.Combine(Data.Path, "requests", "router");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Store?.StopAsync(default) ?? Task.CompletedTask;

    [SkippableFact]
    public async Task Routers_that_write_at_once_give_each_number_once()
    {
        await RestartAsync();
        using var other = new RequestStore(await OpenAsync(), Time, NullLogger<RequestStore>.Instance);
        await other.StartAsync(default);
        for (var i = 0; i < 300; i++)
            (i % 2 == 0 ? other : Store!).Add(new("ann", new($"{i}", Time.GetUtcNow(), "mesh")));
        await other.FlushAsync(default);
        Assert.Equal(Enumerable.Range(1, 300), (await AllAsync()).Select(record => (int)record.Number));
        Assert.Equal(300, Assert.Single(await DaysAsync()).Requests);
    }

    [SkippableFact]
    public async Task Format_19_opens_whole_and_once()
    {
        CopyFormat19("*");
        var expected = await File.ReadAllTextAsync(Path.Combine(Format19Folder, "..", "format-19.json"));
        for (var start = 0; start < 2; start++)
        {
            await RestartAsync();
            var list = await Log.ListAsync(new(), RequestOrder.Oldest, 100, 0, default);
            Assert.Equal(expected, JsonSerializer.Serialize(list, RecordJson.Default.RequestList));
        }
        Assert.Equal(2, (await Log.ListAsync(new(Owner: "ann", Machine: "tower", Models: ["Mesh", "x"]), default, 1, 0, default)).Total);
    }

    [SkippableFact]
    public async Task A_machines_record_replaces_the_homes_once_whichever_comes_first()
    {
        await RestartAsync();
        var cut = new RequestRecord("a", Time.GetUtcNow(), "smol") { DoorId = "d1", Outcome = RequestOutcome.Abandoned, CompletionTokens = 16 };
        var whole = cut with { Alone = true, Outcome = default, CompletionTokens = 45, Absences = [new("") { TakenOverBy = "sam", WriteSeconds = 2 }] };
        Log.Add(new("sam", cut));
        Log.Add(new("kim", cut));
        for (var sent = 0; sent < 2; sent++)
            await Log.TakeOverAsync("sam", [whole, whole with { Id = "b", DoorId = "d2" }], default);
        Log.Add(new("sam", cut with { Id = "b", DoorId = "d2" }));
        await RestartAsync();

        var list = await Log.ListAsync(new(Owner: "sam"), RequestOrder.Oldest, 10, 0, default);
        Assert.Equal([("a", true), ("b", true)], list.Requests.Select(record => (record.Id, record.Alone)));
        Assert.Equal(whole.Absences, list.Requests[0].Absences);
        Assert.Equal([(2, 90)], list.Days.Select(day => (day.Requests, day.CompletionTokens)));
        Assert.Equal(3, (await AllAsync()).Count);
    }

    [SkippableFact]
    public async Task A_record_from_before_format_35_is_stored_and_read_as_it_was()
    {
        const string Old = """{"id":"a","at":"2000-01-01T00:00:00+00:00","model":"smol","number":1,"key":"sam","door":true,"outcome":"failed","error":"no_experts","""
            + """
            "prompt_tokens":3,"cached_tokens":0,"completion_tokens":0,"reasoning_tokens":0,"queue_seconds":0,"load_seconds":0,"read_seconds":2,"write_seconds":0,
            """ + """
            "replicas":[{"expert":"smol","replica":"smol","machine":"worker-1","tokens":0}]}
            """;
        await RestartAsync();
        Log.Add(new("sam", JsonSerializer.Deserialize(Old, StoredJson.Default.RequestRecord)!));
        await AllAsync();
        await RestartAsync();
        var record = Assert.Single(await AllAsync());
        Assert.True(record is { Alone: false, DoorId: null, Absences: null, Replicas: [{ OthersShare: null }] });
        Assert.Equal(Old, JsonSerializer.Serialize(record, StoredJson.Default.RequestRecord));
    }

    [SkippableFact]
    public async Task Each_filter_and_order_finds_its_records()
    {
        Time.Advance(TimeSpan.FromHours(12));
        await RestartAsync();
        var now = Time.GetUtcNow();
        Log.Add(new("ann", new("a", now.AddSeconds(-1), "Small") { Key = "ann", RequestId = "req_a", CompletionTokens = 2 }));
        Log.Add(new("ben", new("b", now.AddSeconds(-2), "large") { Key = "ben", Door = true }, new(now, now, 7, [], [], [])));
        Log.Add(new("", new("c", now, "small") { Background = true }));
        Log.Add(new("ann", new("d", now, "small") { Key = "ann", CompletionTokens = 3 }));
        (RequestFilter Filter, string Ids)[] cases =
        [
            (new(), "dcba"), (new(WithBackground: false), "dba"), (new(Owner: "ann"), "da"), (new(Key: "ben"), "b"), (new(After: 2), "dc"),
            (new(Models: ["SMALL", "x"]), "dca"), (new(Since: now), "dc"), (new(Until: now.AddSeconds(-1)), "ba"),
            (new(Id: "req_a"), "a"), (new(Id: "2"), "b"), (new(Owner: "ann", Id: "b"), ""), (new(Machine: "tower"), ""),
        ];
        foreach (var (filter, ids) in cases)
            Assert.Equal(ids, await IdsAsync(filter, RequestOrder.Newest));
        Assert.Equal(["bacd", "dcba"], [await IdsAsync(new(), RequestOrder.Oldest), await IdsAsync(new(), RequestOrder.Slowest)]);
        var page = await Log.ListAsync(new(), RequestOrder.Newest, 1, 2, default);
        Assert.Equal(("b", 4), (Assert.Single(page.Requests).Id, page.Total));
        Assert.Equal([("ann", 2, 5, false), ("ben", 1, 0, true)], page.Days.Select(day => (day.Key, day.Requests, day.CompletionTokens, day.Door)));
        Assert.Equal(7, Assert.Single((await Log.ReadCountsAsync(now.AddHours(-1), default)).Counts).Tokens);

        async Task<string> IdsAsync(RequestFilter filter, RequestOrder order) =>
            string.Concat((await Log.ListAsync(filter, order, 10, 0, default)).Requests.Select(record => record.Id));
    }

    [SkippableFact]
    public async Task Any_name_of_a_model_is_stored_and_found()
    {
        await RestartAsync();
        foreach (var name in new[] { "a\0b", "half \uD83D", "'; --", string.Concat(Enumerable.Range(0, 400).Select(_ => Guid.NewGuid())) })
        {
            Log.Add(new("ann", new("id", Time.GetUtcNow(), name)));
            Assert.Equal(1, (await Log.ListAsync(new(Models: [name]), default, 1, 0, default)).Total);
        }
    }

    [SkippableFact]
    public async Task Records_go_after_a_month_and_days_after_a_year()
    {
        await RestartAsync();
        await AddAsync(3);
        Time.Advance(TimeSpan.FromDays(31));
        await Tables.Requests.DeleteAsync(Database, Tables.Requests.ExpiredAt(Time.GetUtcNow())!, default);
        Assert.Empty(await AllAsync());
        await RestartAsync();
        await AddAsync(1);
        Assert.Equal(4, Assert.Single(await AllAsync()).Number);
        Assert.Equal([1, 3], (await DaysAsync()).Select(day => day.Requests));
        Time.Advance(TimeSpan.FromDays(340));
        await RestartAsync();
        await AddAsync(1);
        Assert.Equal([1, 1], (await DaysAsync()).Select(day => day.Requests));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Their_number_is_bounded_and_background_work_pushes_out_only_its_own()
    {
        await RestartAsync();
        for (var i = 0; i < 8; i++)
            await AddAsync(3000, isBackground: i == 7);
        Assert.Equal((await AllAsync())[0].At, (await Log.ReadCountsAsync(default, default)).From);
        await RestartAsync();
        Assert.Equal([20_000, 2000], (await AllAsync()).CountBy(record => record.Background).Select(count => count.Value));
        Assert.Equal(21_000, Assert.Single(await DaysAsync()).Requests);
    }

    [SkippableFact]
    public async Task Large_records_are_bounded_by_their_bytes()
    {
        await RestartAsync();
        for (var i = 0; i < 6; i++)
            Log.Add(new("", new("id", Time.GetUtcNow(), "mesh") { Background = true, Error = new('x', 1_000_000) }));
        Assert.Equal([3, 4, 5, 6], (await AllAsync()).Select(record => record.Number));
    }

    /// <summary>Stops the router's store, if it runs, and starts it. Skips the test where it cannot.</summary>
    private protected async Task RestartAsync()
    {
        await DisposeAsync();
        Log = new(Store = new(Database = await OpenAsync(), Time, NullLogger<RequestStore>.Instance));
        await Store.StartAsync(default);
    }

    /// <summary>The code of 1a78f4b4 wrote these files, and <c>format-19.json</c> is what it read from them.</summary>
    private protected static string Format19Folder => Path.Combine(Checkout.Root, "tests/Router.Api.Tests/Features/Requests/format-19");

    private protected void CopyFormat19(string pattern)
    {
        Time.SetUtcNow(new(2027, 1, 2, 12, 0, 0, default));
        foreach (var file in Directory.GetFiles(Format19Folder, pattern))
            File.Copy(file, Path.Combine(Directory.CreateDirectory(Folder).FullName, Path.GetFileName(file)), overwrite: true);
    }

    private protected async Task<IReadOnlyList<DayUse>> DaysAsync() => (await Log.ListAsync(new(), default, 1, 0, default)).Days;

    private protected async Task<IReadOnlyList<RequestRecord>> AllAsync() => await Log.ReadAsync(default, DateTimeOffset.MaxValue, default);

    private protected async Task AddAsync(int count, bool isBackground = false)
    {
        var now = Time.GetUtcNow();
        for (var i = 0; i < count; i++)
            Log.Add(new("ann", new("id", now, "mesh") { PromptTokens = 10, Background = isBackground }, new(now, now, 1, [], [], [])));
        await DaysAsync();
    }
}
