using Mesh.Inference.Decoding;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>One of two stages, after eight sessions have passed it in three batches.</summary>
public sealed class StageGroupsTests
{
    private static readonly TimeSpan Batch = TimeSpan.FromMilliseconds(100);
    private readonly FakeTimeProvider _time = new();
    private readonly StageGroups _groups;

    public StageGroupsTests()
    {
        _groups = new(_time);
        foreach (var batch in Enumerable.Range(0, 8).Chunk(3))
        {
            _groups.OnBatch();
            Array.ForEach(batch, _groups.OnStep);
            _time.Advance(Batch);
            _groups.OnComputed();
        }
    }

    [Theory, InlineData(3, 8, true), InlineData(4, 8, false), InlineData(3, 7, false), InlineData(1, 1, false), InlineData(4, 60, false)]
    public void It_waits_for_half_of_the_sessions_that_write(int ready, int sessions, bool waits) =>
        Assert.Equal(waits ? Batch : TimeSpan.Zero, _groups.TimeToWait(ready, sessions, stages: 2));

    [Fact]
    public void Sessions_that_pause_are_waited_for_only_once()
    {
        _time.Advance(_groups.TimeToWait(1, 8, 2));
        Assert.Equal(TimeSpan.Zero, _groups.TimeToWait(1, 8, 2));
        _groups.OnBatch();
        _groups.OnStep(0);
        Assert.Equal(TimeSpan.Zero, _groups.TimeToWait(1, 8, 2));
    }
}
