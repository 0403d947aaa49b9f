using Mesh.Contracts.Requests;
using Mesh.Features.Requests.Storage;
using Mesh.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Requests;

public sealed class RequestLogTests() : RequestLogContract(null)
{
    [Theory, InlineData("*"), InlineData("days.json")]
    public async Task Format_19_is_counted_once_wherever_the_router_died(string left)
    {
        CopyFormat19("*");
        await RestartAsync();
        var days = await DaysAsync();
        CopyFormat19(left);
        await RestartAsync();
        Assert.Equal(days, await DaysAsync());
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [Theory, InlineData(null), InlineData(""), InlineData("[1]"), InlineData("""{"days":[null]}""")]
    public async Task Records_numbers_and_days_survive_a_torn_line_and_damaged_totals(string? days)
    {
        CopyFormat19("*");
        var segment = Directory.GetFiles(Folder, "*.jsonl").Max()!;
        await File.AppendAllTextAsync(segment, File.ReadAllLines(segment)[^1] + "\nnull\n{}\n\0\0\n{\"owner\":\"ann\",\"rec");
        if (days is not null)
            await File.WriteAllTextAsync(Path.Combine(Folder, "days.json"), days);
        await RestartAsync();
        await AddAsync(1);
        Assert.Equal([3, 4, 5, 6, 7], (await AllAsync()).Select(record => record.Number));
        Assert.Equal("ann", (await Log.FindAsync("7", default))!.Owner);
        Assert.Equal(days is null ? 60 : 40, (await DaysAsync()).Sum(day => day.PromptTokens));
    }

    [Fact]
    public async Task A_batch_that_fails_halfway_is_written_later_and_counted_once()
    {
        await RestartAsync();
        await AddAsync(2);
        await Database.ChangeAsync("CREATE TRIGGER fails BEFORE UPDATE ON request_counter BEGIN SELECT RAISE(ROLLBACK, 'It fails.'); END");
        await AddAsync(2);
        Assert.Equal([1, 2], (await AllAsync()).Select(record => record.Number));
        await Database.ChangeAsync("DROP TRIGGER fails");
        await RestartAsync();
        Assert.Equal([1, 2, 3, 4], (await AllAsync()).Select(record => record.Number));
        Assert.Equal(4, Assert.Single(await DaysAsync()).Requests);
    }

    [Fact]
    public async Task Observations_count_only_their_period_and_this_start()
    {
        await RestartAsync();
        await AddAsync(1);
        await RestartAsync();
        await AddAsync(2);
        Time.Advance(TimeSpan.FromHours(2));
        await AddAsync(4);
        Assert.Equal(6, (await Log.ReadCountsAsync(default, default)).Counts.Count);
        Assert.Equal(4, (await Log.ReadCountsAsync(Time.GetUtcNow().AddHours(-1), default)).Counts.Count);
    }
}

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedRequestsTests(PostgresServer server) : RequestLogContract(server)
{
    [SkippableFact]
    public async Task While_the_database_is_down_records_wait_within_a_bound_and_a_stop_writes_them()
    {
        await RestartAsync();
        await Postgres!.CloseAsync();
        Log.Add(new("ann", new("first", Time.GetUtcNow(), "mesh")));
        await Eventually.HoldsAsync(() => Store!.IsFailing);
        Assert.Equal("records_unavailable", (await Assert.ThrowsAsync<ApiException>(AllAsync)).Code);

        for (var i = 0; i < RequestStore.MaxWaiting + 50; i++)
            Log.Add(new("ann", new("id", Time.GetUtcNow(), "mesh")));
        await Postgres.OpenAsync();
        await RestartAsync();
        Assert.InRange((await AllAsync()).Count, RequestStore.MaxWaiting, RequestStore.MaxWaiting + 51);
    }
}
