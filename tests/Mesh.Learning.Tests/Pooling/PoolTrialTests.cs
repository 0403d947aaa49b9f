using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;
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
    public void Members_with_feedback_alike_keep_their_sums_as_they_are()
    {
        var result = PoolTrial.Run(Of(10, 0));
        Assert.Equal(Of(10, 0).Members, result.Pool.Members);
        Assert.Empty(result.HeldBack);
    }

    /// <summary>Nobody else has tried the expert, so nobody can say that they lie.</summary>
    [Fact]
    public void What_two_of_ten_say_alone_counts_for_a_few_lessons()
    {
        var claim = new Sums([new("unknown", Contribution.Of(MemberLessons.Of(1, 1000)).Experts[MemberLessons.Counter])]);
        var result = PoolTrial.Run(Of(8, 0).With("one", claim).With("other", claim));
        Assert.Equal(["one", "other"], result.HeldBack);
        Assert.InRange(result.Pool.Total.Experts["unknown"].Weight, 1, 10);
    }

    [Fact]
    public void Liars_who_are_most_of_an_experts_judges_get_no_honest_member_left_out()
    {
        Sums Rare(int seed, int count, bool isFlipped) => new([new("rare", Contribution.Of(MemberLessons.Of(seed, count, isFlipped)).Experts[MemberLessons.Counter])]);
        var pool = Of(8, 0);
        var result = PoolTrial.Run(pool.With("m0", pool.Members["m0"].Plus(Rare(1, 400, false))).With("one", Rare(2, 400, true)).With("other", Rare(3, 400, true)));
        Assert.Empty(result.LeftOut);
        Assert.Equal(pool.Members["m0"], result.Pool.Members["m0"]);
        Assert.InRange(result.Pool.Total.Experts["rare"].Weight, 1, 10);
    }

    [Fact]
    public void One_member_alone_has_no_judge() => Assert.True(PoolTrial.Run(Of(1, 0)) is { Judges: 0, HasPassed: true, Pool.Members.Count: 1 });

    private static Pool Of(int members, int flipping) =>
        Enumerable.Range(0, members).Aggregate(Pool.Empty, (pool, i) => pool.With($"m{i}", Contribution.Of(MemberLessons.Of(i, isFlipped: i < flipping))));
}
