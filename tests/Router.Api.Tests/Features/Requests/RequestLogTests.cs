using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Storage;
using Mesh.Store;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Testing;

namespace Router.Api.Tests.Features.Requests;

public sealed class RequestLogTests : RequestLogContract
{
    private readonly FakeLogger<RequestFile> _warnings = new();
    private RequestFile _file;

    public RequestLogTests() => Log = new(_file = Open());

    private string Database => Path.Combine(Folder, "requests.db");

    private string[] Segments => Directory.GetFiles(Folder, "*.jsonl");

    public override void Dispose()
    {
        _file.Dispose();
        base.Dispose();
    }

    [Fact]
    public async Task An_expired_record_leaves_nothing_in_the_file()
    {
        await AddAsync(3);
        Time.Advance(TimeSpan.FromDays(31));
        Assert.Empty(await AllAsync());
        Restart();
        Assert.DoesNotContain("prompt_tokens", await File.ReadAllTextAsync(Database));
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public async Task Format_19_is_migrated_whole_and_once_wherever_the_router_died(int step)
    {
        CopyFormat19("*");
        if (step > 0)
        {
            await AllAsync();
            Restart();
            CopyFormat19(step == 1 ? "*" : "users.*");
        }
        var expected = await File.ReadAllTextAsync(Path.Combine(Format19Folder, "..", "format-19.json"));
        var list = await Log.ListAsync(new(), RequestOrder.Oldest, 100, 0, default);
        Assert.Equal(expected, JsonSerializer.Serialize(list, RecordJson.Default.RequestList));
        Assert.Empty(Segments);
        Assert.Equal("""{"version":2}""", await File.ReadAllTextAsync(Path.Combine(Folder, "days.json")));
        Assert.Empty((await Log.ReadCountsAsync(default, default)).Counts);
        Assert.Equal(2, (await Log.ListAsync(new(Owner: "ann", Machine: "tower", Models: ["Mesh", "x"]), default, 1, 0, default)).Total);
    }

    [Theory, InlineData(null), InlineData(""), InlineData("[1]"), InlineData("""{"days":[null]}""")]
    public async Task Records_numbers_and_days_survive_a_torn_line_and_damaged_totals(string? days)
    {
        CopyFormat19("*");
        var segment = Segments.Max()!;
        await File.AppendAllTextAsync(segment, File.ReadAllLines(segment)[^1] + "\nnull\n{}\n\0\0\n{\"owner\":\"ann\",\"rec");
        if (days is not null)
            await File.WriteAllTextAsync(Path.Combine(Folder, "days.json"), days);
        await AddAsync(1);
        Restart();
        Assert.Equal([3, 4, 5, 6, 7], (await AllAsync()).Select(record => record.Number));
        Assert.Equal("ann", (await Log.FindAsync("7", default))!.Owner);
        Assert.Equal(days is null ? 60 : 40, (await DaysAsync()).Sum(day => day.PromptTokens));
        foreach (var file in Directory.GetFiles(Folder))
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task What_the_disk_does_not_take_is_shown_and_written_later()
    {
        await File.WriteAllTextAsync(Folder, "");
        await AddAsync(3);
        Assert.Equal(3, (await AllAsync()).Count);
        File.Delete(Folder);
        await AddAsync(1);
        Restart();
        Assert.Equal(4, (await AllAsync()).Count);
        Assert.Equal(4, Assert.Single(await DaysAsync()).Requests);
    }

    [Fact]
    public async Task A_second_router_keeps_its_records_in_memory_until_the_first_has_gone()
    {
        using (var file = Open())
        {
            var other = new RequestLog(file);
            other.Add(new("ben", new("first", Time.GetUtcNow(), "mesh")));
            await other.FindAsync("first", default);
            await AddAsync(1);
            Assert.Single(await AllAsync());
            Assert.Null(await other.FindAsync("id", default));
        }
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([(1, "first"), (2, "id")], (await AllAsync()).Select(record => (record.Number, record.Id)));
        Assert.Single((await Log.ReadCountsAsync(default, default)).Counts);
    }

    [Fact]
    public async Task The_database_of_a_newer_release_is_left_alone()
    {
        await AddAsync(2);
        Change($"INSERT INTO migrations VALUES (99)");
        var before = await File.ReadAllBytesAsync(Database);
        await AddAsync(1);
        Assert.Single(await AllAsync());
        Restart();
        Assert.Contains("A newer release", Assert.Single(_warnings.Collector.GetSnapshot()).Message);
        Assert.Equal(before, await File.ReadAllBytesAsync(Database));
    }

    [Fact]
    public async Task A_batch_that_fails_halfway_is_counted_once_and_its_numbers_go_on()
    {
        await AddAsync(2);
        Change($"CREATE TRIGGER fails BEFORE UPDATE ON request_counter BEGIN SELECT RAISE(ROLLBACK, 'The disk is full.'); END");
        await AllAsync();
        await AddAsync(2);
        Assert.Equal([3, 4], (await AllAsync()).Select(record => record.Number));
        Change($"DROP TRIGGER fails", restarts: false);
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([1, 2, 3, 4], (await AllAsync()).Select(record => record.Number));
        Assert.Equal(4, Assert.Single(await DaysAsync()).Requests);
    }

    [Theory, InlineData(0), InlineData(8192)]
    public async Task A_damaged_database_is_set_aside(int from)
    {
        await AddAsync(3);
        Restart();
        var bytes = await File.ReadAllBytesAsync(Database);
        bytes.AsSpan(from).Fill(0x55);
        await File.WriteAllBytesAsync(Database, bytes);
        await AddAsync(1);
        Restart();
        Assert.Single(await AllAsync());
        Assert.Equal(bytes, await File.ReadAllBytesAsync(Database + ".damaged"));
    }

    [Fact]
    public void A_router_without_requests_opens_nothing()
    {
        Restart();
        Assert.False(Directory.Exists(Folder));
    }

    [Fact]
    public async Task Observations_count_only_their_period_and_this_start()
    {
        await AddAsync(1);
        Restart();
        await AddAsync(2);
        Time.Advance(TimeSpan.FromHours(2));
        await AddAsync(4);
        Assert.Equal(6, (await Log.ReadCountsAsync(default, default)).Counts.Count);
        Assert.Equal(4, (await Log.ReadCountsAsync(Time.GetUtcNow().AddHours(-1), default)).Counts.Count);
    }

    private protected override Task RestartAsync()
    {
        Restart();
        return Task.CompletedTask;
    }

    private RequestFile Open() => new(Folder, Time, _warnings);

    private void Change(FormattableString change, bool restarts = true)
    {
        if (restarts)
            Restart();
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=false");
        connection.Open();
        new Sql(connection).Run(change);
    }

    private void Restart()
    {
        _file.Dispose();
        Log = new(_file = Open());
    }
}
