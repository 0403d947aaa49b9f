using Mesh.Joining.Dialling;
using Mesh.Testing;

namespace Expert.Worker.Tests.Joining;

public sealed class MeshClockTests
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 15, 12, 0, 0, TimeSpan.Zero);
    private readonly TestClock _own = new(Noon);

    [Theory, InlineData(-30), InlineData(0), InlineData(5)]
    public void It_follows_the_mesh_however_wrong_the_machines_clock_is(int hours)
    {
        var clock = new MeshClock(_own);
        clock.Set(Noon.AddHours(hours), TimeSpan.Zero);
        _own.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(Noon.AddHours(hours).AddMinutes(1), clock.GetUtcNow());
        Assert.Equal(TimeSpan.FromHours(hours), clock.Ahead);
    }

    /// <summary>As by NTP, some time after the start.</summary>
    [Fact]
    public void That_the_machines_clock_is_set_changes_nothing()
    {
        var clock = new MeshClock(_own);
        clock.Set(Noon.AddHours(5), TimeSpan.Zero);
        _own.DateOffset = TimeSpan.FromHours(5);
        Assert.Equal(Noon.AddHours(5), clock.GetUtcNow());
        Assert.Equal(TimeSpan.Zero, clock.Ahead);
    }

    [Fact]
    public void An_answer_that_took_a_while_corrects_no_clock_that_can_be_right()
    {
        var clock = new MeshClock(_own);
        clock.Set(Noon.AddSeconds(-2), TimeSpan.FromSeconds(3));
        Assert.Equal(Noon, clock.GetUtcNow());
        clock.Set(Noon.AddSeconds(-2), TimeSpan.FromSeconds(1));
        Assert.Equal(Noon.AddSeconds(-1), clock.GetUtcNow());
    }
}
