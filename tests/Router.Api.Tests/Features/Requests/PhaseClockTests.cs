using Mesh.Features.Requests.Measuring;
using Mesh.Pools.Metering;
using Microsoft.Extensions.Time.Testing;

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
        Assert.Equal((4, 2 + 8 + 128, 2, 1 + 16, 32, 256), clock.ReadSeconds(wasCold: true));
    }
}
