using Mesh.Inference.Threads;

namespace Mesh.Inference.Tests.Threads;

/// <summary>Machines as functions: how many seconds a decode takes with so many threads.</summary>
public sealed class ThreadTrialTests
{
    private ThreadTrial _trial = new();

    [Theory, InlineData(0.06, 4), InlineData(0.02, 10)]
    public void It_begins_with_the_performance_cores_and_takes_all_only_where_that_is_faster(double withAll, int best)
    {
        _trial = new(fastShare: 0.4);
        Assert.Equal(4, _trial.Choose(10, 1));
        Assert.InRange(ShareWith(10, 2000, _ => best, (threads, _) => threads > 4 ? withAll : 0.16 / threads), 0.9, 1);
    }

    [Fact]
    public void All_threads_stay_where_they_are_the_fastest() => Assert.InRange(ShareWith(16, 2000, _ => 16, (threads, _) => 0.16 / threads), 0.95, 1);

    [Fact]
    public void Half_of_them_stay_where_two_threads_share_a_core() => Assert.InRange(ShareWith(16, 2000, _ => 8, (threads, _) => threads > 8 ? 0.025 : 0.16 / threads), 0.9, 1);

    [Fact]
    public void One_computes_while_another_program_has_a_core_and_all_again_afterwards()
    {
        double Seconds(int threads, int decode) => threads == 1 ? 0.007 : decode is > 500 and < 3000 ? 0.015 : 0.005;
        Assert.InRange(ShareWith(2, 6000, decode => decode is > 500 and < 3000 ? 1 : 2, Seconds), 0.85, 1);
    }

    [Fact]
    public void One_computes_from_the_first_answer_on_where_another_program_had_a_core_before() =>
        Assert.InRange(ShareWith(2, 40, _ => 1, (threads, _) => threads == 1 ? 0.015 : 0.24), 0.9, 1);

    [Theory, InlineData(2), InlineData(8)]
    public void A_short_crowd_does_not_cost_an_answer_its_threads(int cores)
    {
        var fewer = 0;
        for (var n = 0; n < 96; n++)
        {
            var threads = _trial.Choose(cores, 1);
            var isCrowded = n < 5 && threads == cores;
            _trial.Learn(1, isCrowded ? 0.08 : 0.04 / threads, isCrowded);
            fewer += threads < cores ? 1 : 0;
        }
        Assert.InRange(fewer, 1, 20);
    }

    [Theory, InlineData(2), InlineData(8)]
    public void A_crowd_that_left_during_a_pause_does_not_cost_the_next_answer_its_threads(int cores)
    {
        ShareWith(cores, 200, _ => 1, (threads, _) => threads == cores ? 0.5 : 0.1 / threads);
        _trial.Fail();
        Assert.NotEqual(cores, _trial.Choose(cores, 1));

        _trial.Rest(60);

        Assert.Equal(1, ShareWith(cores, 10, _ => cores, (threads, _) => 0.1 / threads));
    }

    [Fact]
    public void One_thread_is_not_tried_while_two_have_their_cores()
    {
        for (var n = 0; n < 2000; n++)
        {
            Assert.Equal(2, _trial.Choose(2, 1));
            _trial.Learn(1, 0.01, wasCrowded: false);
        }
    }

    [Fact]
    public void Trials_of_long_prompts_are_rare()
    {
        var (long1, total) = (0, 0);
        for (var n = 0; n < 3000; n++)
        {
            var tokens = n % 10 == 0 ? 128 : 8;
            var threads = _trial.Choose(2, tokens);
            _trial.Learn(tokens, (tokens == 128 ? 0.3 : 0.03) * 2 / threads);
            if (tokens == 128)
                (long1, total) = (long1 + (threads == 1 ? 1 : 0), total + 1);
        }
        Assert.InRange((double)long1 / total, 0, 0.03);
    }

    [Fact]
    public void A_batch_at_its_limit_gets_one_thread_for_longer_each_time()
    {
        Assert.Equal(TimeSpan.Zero, _trial.LimitOf(1));
        _trial.Choose(2, 1);
        _trial.Learn(1, 0.01);
        Assert.InRange(_trial.LimitOf(1), TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(200));
        Assert.True(_trial.LimitOf(64) > 8 * _trial.LimitOf(1));
        Assert.Equal([3, 6, 12], Enumerable.Range(0, 3).Select(_ => AloneAfterFailure()));
    }

    private int AloneAfterFailure()
    {
        _trial.Fail();
        var alone = 0;
        while (_trial.Choose(2, 1) == 1)
        {
            _trial.Learn(1, 0.01);
            alone++;
        }
        return alone;
    }

    /// <summary>Of the decodes, those that had the best number of threads.</summary>
    private double ShareWith(int share, int decodes, Func<int, int> best, Func<int, int, double> seconds)
    {
        var right = 0;
        for (var n = 0; n < decodes; n++)
        {
            var threads = _trial.Choose(share, 1);
            _trial.Learn(1, seconds(threads, n));
            right += threads == best(n) ? 1 : 0;
        }
        return (double)right / decodes;
    }
}
