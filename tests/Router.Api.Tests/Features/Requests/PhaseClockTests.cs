using Mesh.Pools.Metering;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Features.Requests.Measuring;

namespace Router.Api.Tests.Features.Requests;

public sealed class PhaseClockTests
{
    [Fact]
    public void Work_that_overlaps_counts_once_and_a_slow_client_does_not_count()
    {
        var time = new FakeTimeProvider();
        var clock = new PhaseClock(time);
        foreach (var phase in Enum.GetValues<RequestPhase>())
        {
            clock.Count(phase, 2);
            clock.Count(phase, -1);
            time.Advance(TimeSpan.FromSeconds(1 << (int)phase));
        }
        Assert.Equal((2, 4 + 64, 1 + 8, 16, 128), clock.ReadSeconds(wasCold: true));
    }
}
