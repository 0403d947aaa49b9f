using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Features.Requests;
using Router.Api.Features.Requests.Storage;

namespace Router.Api.Tests.Features.Requests;

public sealed class RequestLogTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeLogger<RequestLog> _warnings = new();
    private RequestLog _log;

    public RequestLogTests() => _log = Open();

    private string Folder => Path.Combine(_data.Path, "router");

    private string Database => Path.Combine(Folder, "requests.db");

    private string[] Segments => Directory.GetFiles(Folder, "*.jsonl");

    public void Dispose()
    {
        _log.Dispose();
        _data.Dispose();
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
        var list = await _log.ListAsync(new(), RequestOrder.Oldest, 100, 0, default);
        Assert.Equal(expected, JsonSerializer.Serialize(list, RecordJson.Default.RequestList));
        Assert.Empty(Segments);
        Assert.Equal("""{"version":2}""", await File.ReadAllTextAsync(Path.Combine(Folder, "days.json")));
        Assert.Empty((await _log.ReadCountsAsync(default, default)).Counts);
        Assert.Equal(2, (await _log.ListAsync(new(Owner: "ann", Machine: "tower", Models: ["Mesh", "x"]), default, 1, 0, default)).Total);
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
        Assert.Equal("ann", (await _log.FindAsync("7", default))!.Owner);
        Assert.Equal(days is null ? 60 : 40, (await DaysAsync()).Sum(day => day.PromptTokens));
        foreach (var file in Directory.GetFiles(Folder))
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task Records_go_after_a_month_and_days_after_a_year()
    {
        await AddAsync(3);
        _time.Advance(TimeSpan.FromDays(31));
        Assert.Empty(await AllAsync());
        Restart();
        Assert.DoesNotContain("prompt_tokens", await File.ReadAllTextAsync(Database));
        await AddAsync(1);
        Assert.Equal(4, Assert.Single(await AllAsync()).Number);
        Assert.Equal([1, 3], (await DaysAsync()).Select(day => day.Requests));
        _time.Advance(TimeSpan.FromDays(340));
        Assert.Single(await DaysAsync());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Their_number_is_bounded_and_background_work_pushes_out_only_its_own()
    {
        for (var i = 0; i < 8; i++)
            await AddAsync(3000, isBackground: i == 7);
        Assert.Equal((await AllAsync())[0].At, (await _log.ReadCountsAsync(default, default)).From);
        Restart();
        Assert.Equal([20_000, 2000], (await AllAsync()).CountBy(record => record.Background).Select(count => count.Value));
        Assert.Equal(21_000, Assert.Single(await DaysAsync()).Requests);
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
        using (var other = Open())
        {
            other.Add(new("ben", new("first", _time.GetUtcNow(), "mesh")));
            await other.FindAsync("first", default);
            await AddAsync(1);
            Assert.Single(await AllAsync());
            Assert.Null(await other.FindAsync("id", default));
        }
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([(1, "first"), (2, "id")], (await AllAsync()).Select(record => (record.Number, record.Id)));
        Assert.Single((await _log.ReadCountsAsync(default, default)).Counts);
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
        _time.Advance(TimeSpan.FromMinutes(1));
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
    public async Task Large_records_are_bounded_by_their_bytes()
    {
        for (var i = 0; i < 6; i++)
            _log.Add(new("", new("id", _time.GetUtcNow(), "mesh") { Background = true, Error = new('x', 1_000_000) }));
        Assert.Equal([3, 4, 5, 6], (await AllAsync()).Select(record => record.Number));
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
        _time.Advance(TimeSpan.FromHours(2));
        await AddAsync(4);
        Assert.Equal(6, (await _log.ReadCountsAsync(default, default)).Counts.Count);
        Assert.Equal(4, (await _log.ReadCountsAsync(_time.GetUtcNow().AddHours(-1), default)).Counts.Count);
    }

    private RequestLog Open() => new(Folder, _time, _warnings);

    /// <summary>The code of 1a78f4b4 wrote these files, and <c>format-19.json</c> is what it read from them.</summary>
    private static string Format19Folder => Path.Combine(Checkout.Root, "tests/Router.Api.Tests/Features/Requests/format-19");

    private void CopyFormat19(string pattern)
    {
        _time.SetUtcNow(new(2027, 1, 2, 12, 0, 0, default));
        foreach (var file in Directory.GetFiles(Format19Folder, pattern))
            File.Copy(file, Path.Combine(Directory.CreateDirectory(Folder).FullName, Path.GetFileName(file)), overwrite: true);
    }

    private void Change(FormattableString change, bool restarts = true)
    {
        if (restarts)
            Restart();
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=false");
        connection.Open();
        new Sql(connection).Run(change);
    }

    private async Task<IReadOnlyList<DayUse>> DaysAsync() => (await _log.ListAsync(new(), default, 1, 0, default)).Days;

    private void Restart()
    {
        _log.Dispose();
        _log = Open();
    }

    private async Task<IReadOnlyList<RequestRecord>> AllAsync() => await _log.ReadAsync(default, DateTimeOffset.MaxValue, default);

    private async Task AddAsync(int count, bool isBackground = false)
    {
        var now = _time.GetUtcNow();
        for (var i = 0; i < count; i++)
            _log.Add(new("ann", new("id", now, "mesh") { PromptTokens = 10, Background = isBackground }, new(now, now, 1, [], [], [])));
        await DaysAsync();
    }
}
