using Mesh.Pools.Queueing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Pools.Tests.Queueing;

public sealed class DemandCounterTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void The_peak_outlasts_a_short_request_by_a_minute()
    {
        var counter = new DemandCounter(_time);
        var request = counter.Begin();
        request.Dispose();
        request.Dispose();

        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal((0, 1), Sum(counter.Read()));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((0, 0), Sum(counter.Read()));
    }

    [Fact]
    public void A_long_request_counts_to_its_end()
    {
        var counter = new DemandCounter(_time);
        using (counter.Begin())
            _time.Advance(TimeSpan.FromHours(1));

        _time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal((0, 1), Sum(counter.Read()));
    }

    [Fact]
    public void A_client_that_asks_routers_in_turn_counts_once()
    {
        DemandCounter[] routers = [new(_time), new(_time), new(_time)];
        foreach (var router in routers)
        {
            router.Begin().Dispose();
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((0, 1), Sum([.. routers.Select(router => router.Read())]));
    }

    [Fact]
    public void The_requests_of_an_older_sample_still_count()
    {
        DemandCounter own = new(_time), other = new(_time);
        using var theirs = other.Begin();
        var sample = other.Read();
        _time.Advance(TimeSpan.FromSeconds(3));
        using var ours = own.Begin();

        Assert.Equal((2, 2), Sum(own.Read(), sample));
    }

    private (int, int) Sum(params DemandSample[] samples) => DemandSample.Sum(samples, _time.GetUtcNow().ToUnixTimeSeconds());
}
