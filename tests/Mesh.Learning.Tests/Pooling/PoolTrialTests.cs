using Mesh.Learning.Pooling;
using Mesh.Testing.Learning;

namespace Mesh.Learning.Tests.Pooling;

public sealed class PoolTrialTests
{
    [Theory]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    [InlineData(10, 0)]
    [InlineData(10, 2)]
    [InlineData(10, 3)]
    public void Those_who_flip_their_votes_are_left_out_and_nobody_else(int members, int flipping)
    {
        var result = PoolTrial.Run(Of(members, flipping));
        Assert.Equal(Enumerable.Range(0, flipping).Select(i => $"m{i}"), result.LeftOut.Select(harm => harm.Member).Order());
        Assert.Equal((members - flipping, members - flipping, true), (result.Judges, result.Helped, result.HasPassed));
    }

    [Fact]
    public void Of_two_who_disagree_nobody_can_tell_who_is_right_and_the_pool_fails()
    {
        var result = PoolTrial.Run(Of(2, 1));
        Assert.Equal((0, 2, 0, false), (result.LeftOut.Count, result.Judges, result.Helped, result.HasPassed));
    }

    [Fact]
    public void One_member_alone_has_no_judge() => Assert.True(PoolTrial.Run(Of(1, 0)) is { Judges: 0, HasPassed: true, Pool.Members.Count: 1 });

    private static Pool Of(int members, int flipping) =>
        Enumerable.Range(0, members).Aggregate(Pool.Empty, (pool, i) => pool.With($"m{i}", Contribution.Of(MemberLessons.Of(i, isFlipped: i < flipping))));
}
