using Mesh.Pools.Replicas;

namespace Mesh.Pools.Tests.Replicas;

public sealed class IdlePaceTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    [Theory, InlineData(1), InlineData(6), InlineData(280)]
    public void An_idle_mesh_has_at_most_one_check_and_one_heartbeat_a_second_whatever_its_size(int experts)
    {
        var pace = new IdlePace(experts);
        Assert.InRange(experts / (Interval + pace.Rest(Interval, hasStream: true, Random.Shared)).TotalSeconds, 0, 1);
        Assert.InRange((double)experts / pace.IdleBeats, 0, 1);
    }

    [Theory, InlineData(1, 30), InlineData(280, 280)]
    public void An_idle_stream_within_one_machine_has_a_heartbeat_at_most_every_30_seconds(int experts, int beats) => Assert.Equal(beats, new IdlePace(experts).LocalIdleBeats);

    [Fact]
    public void Without_streams_few_experts_do_not_rest_and_many_for_at_most_a_minute()
    {
        Assert.Equal(TimeSpan.Zero, new IdlePace(6).Rest(Interval, hasStream: false, Random.Shared));
        Assert.Equal(TimeSpan.FromMinutes(1), new IdlePace(5000).Rest(Interval, hasStream: false, Random.Shared));
    }
}
