using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Tests.Gating;
using Mesh.Simulation.Experts;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Under a gate that has read the question, in virtual time. "a" is its reader.</summary>
public sealed class ShortlistTests : DelayedExperts
{
    private const double None = 1e-9;
    private readonly DelayedExpert _a, _b, _c, _d;

    public ShortlistTests() => (_a, _b, _c, _d) = (Add("a", Always(20)), Add("b", Always(20)), Add("c", Always(20)), Add("d", Always(20)));

    /// <summary>For each token, the names of those that were asked.</summary>
    private string[] Asked => [.. _events.Select(e => string.Concat(e.Event.Trace!.Votes.Select(v => v.Expert.Value).Order()))];

    [Theory, InlineData(0, 0), InlineData(2, 0), InlineData(0, 4)]
    public void Where_the_gate_is_sure_one_expert_is_asked_and_nobody_else_hears_of_it(int overSelection, int speculation)
    {
        var stranger = Add("e", Always(20));
        _c.Answering = (request, _) => Assert.Equal(0, request.Scores);
        Answer([0.02, 0.02, 0.96, None], new() { OverSelection = overSelection, Speculation = speculation });
        Assert.Equal(Enumerable.Repeat("c", 40), Asked);
        Assert.Equal([0, 0, 0, 0], new[] { _a, _b, _d, stranger }.Select(e => e.Asked));
    }

    [Fact]
    public void Two_between_which_it_cannot_decide_are_mixed_by_its_word_alone_until_the_answer_has_settled_on_one()
    {
        Answer([None, 0.6, 0.4, None]);
        Assert.Equal([0.6, 0.4], _events[0].Event.Trace!.Votes.Select(v => Math.Round(v.Weight, 2)));
        Assert.Equal("bc", Asked[0]);
        Assert.Single(Assert.Single(Asked[10..].Distinct()));
        Assert.Equal((0, 0), (_a.Asked, _d.Asked));
    }

    [Fact]
    public void No_more_than_K_are_asked_for_the_first_token_either()
    {
        Answer([0.1, 0.3, 0.35, 0.25], new() { K = 2 });
        Assert.Equal("bc", Asked[0]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void When_the_one_that_answers_is_lost_the_next_best_takes_over_alone(bool isNoticed)
    {
        Answer([None, None, 1, None], reading: count =>
        {
            if (count == 5)
                _c.Failure = new ExpertUnreachableException(_c.Expert, "killed");
            if (count == 5 && isNoticed)
                _pool.Peers = _pool.Peers.RemoveAt(2);
            return Task.CompletedTask;
        });
        Assert.Equal(Enumerable.Repeat("a", 30), _events[10..].Select(e => e.Event.Trace!.Votes.Single(v => v.Weight > 0).Expert.Value));
        Assert.Equal((0, 0), (_b.Asked, _d.Asked));
    }

    [Fact]
    public void It_answers_again_when_it_is_back()
    {
        _c.Failure = new ExpertUnreachableException(_c.Expert, "killed");
        Answer([None, None, 1, None], reading: count =>
        {
            _c.Failure = count < 3 ? _c.Failure : null;
            return Task.CompletedTask;
        });
        Assert.Equal(("ac", "a", "c"), (Asked[0], Asked[1], Asked[^1]));
    }

    [Fact]
    public void When_all_are_lost_the_answer_ends_with_the_reason()
    {
        foreach (var expert in new[] { _a, _b, _c, _d })
            expert.Failure = new ExpertUnreachableException(expert.Expert, "killed");
        Assert.Throws<Ensemble.TokenLoop.NoExpertException>(() => Answer([None, None, 1, None]));
    }

    [Fact]
    public void A_stranger_does_not_escape_the_cap_on_its_weight_by_answering_alone()
    {
        _pool.Peers = _pool.Peers.SetItem(3, new ExpertPeer(_d.Inner.Card, _d) { Standing = new() { IsOwn = true } });
        Answer([None, None, 1, None]);
        Assert.Equal("cd", Asked[0]);
        Assert.Equal(0.25f, _events[0].Event.Trace!.Votes.Single(v => v.Expert == _c.Expert).Weight, 0.001f);
    }

    private void Answer(double[] chances, EnsembleOptions? options = null, Func<int, Task>? reading = null) =>
        Run(new(), tokens: 40, reading, QuestionMapTests.Routing(options ?? new(), [.. chances.Select((chance, i) => ("abcd"[i..(i + 1)], chance))]));
}
