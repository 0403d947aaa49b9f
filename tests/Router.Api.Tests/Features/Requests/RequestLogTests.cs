using Mesh.Contracts.Records;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Features.Requests;

namespace Router.Api.Tests.Features.Requests;

public sealed class RequestLogTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();
    private RequestLog _log;

    public RequestLogTests() => _log = Open();

    private string Folder => Path.Combine(_data.Path, "router");

    private string[] Segments => Directory.GetFiles(Folder, "*.jsonl");

    public void Dispose()
    {
        _log.Dispose();
        _data.Dispose();
    }

    [Theory, InlineData(null), InlineData(""), InlineData("[1]"), InlineData("""{"days":[null]}""")]
    public async Task Records_numbers_and_days_survive_a_torn_line_and_damaged_totals(string? days)
    {
        await AddAsync(3);
        await File.AppendAllTextAsync(Segments.Single(), "null\n{}\n\0\0\n{\"owner\":\"ann\",\"rec");
        if (days is not null)
            await File.WriteAllTextAsync(Path.Combine(Folder, "days.json"), days);
        Restart();
        await AddAsync(1);
        Restart();
        Assert.Equal([1, 2, 3, 4], (await AllAsync()).Select(record => record.Number));
        Assert.Equal("ann", (await _log.FindAsync("4", default))!.Owner);
        Assert.Equal(40, Assert.Single(await _log.ReadDaysAsync(default)).Use.PromptTokens);
        foreach (var file in Directory.GetFiles(Folder))
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task Records_go_after_a_month_and_days_after_a_year()
    {
        await AddAsync(3);
        _time.Advance(TimeSpan.FromDays(31));
        Assert.Empty(await AllAsync());
        Assert.Empty(Segments);
        Restart();
        await AddAsync(1);
        Assert.Equal(4, Assert.Single(await AllAsync()).Number);
        Assert.Equal([1, 3], (await _log.ReadDaysAsync(default)).Select(day => day.Use.Requests));
        _time.Advance(TimeSpan.FromDays(340));
        Assert.Single(await _log.ReadDaysAsync(default));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Their_number_is_bounded_and_background_work_pushes_out_only_its_own()
    {
        for (var i = 0; i < 8; i++)
            await AddAsync(3000, isBackground: i == 7);
        Assert.Equal((await AllAsync())[0].At, (await _log.ReadCountsAsync(default, default)).From);
        Restart();
        Assert.Equal([20_000, 2000], (await AllAsync()).CountBy(record => record.Background).Select(count => count.Value));
        Assert.Equal(21_000, Assert.Single(await _log.ReadDaysAsync(default)).Use.Requests);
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
        Assert.Equal(4, Assert.Single(await _log.ReadDaysAsync(default)).Use.Requests);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_files_of_another_router_or_a_newer_release_are_left_alone(bool isNewer)
    {
        using var other = Open();
        if (isNewer)
            await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Folder).FullName, "days.json"), """{"version":2}""");
        else
            await other.ReadDaysAsync(default);
        await AddAsync(1);
        Assert.Single(await AllAsync());
        Assert.Empty(Segments);
    }

    [Fact]
    public async Task Observations_count_only_their_period_and_this_start()
    {
        await AddAsync(1);
        Restart();
        await AddAsync(2);
        _time.Advance(TimeSpan.FromHours(2));
        await AddAsync(4);
        Assert.Equal(6, (await _log.ReadCountsAsync(default, default)).Counts.Count());
        Assert.Equal(4, (await _log.ReadCountsAsync(_time.GetUtcNow().AddHours(-1), default)).Counts.Count());
    }

    private RequestLog Open() => new(Folder, _time, NullLogger<RequestLog>.Instance);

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
        await _log.ReadDaysAsync(default);
    }
}
