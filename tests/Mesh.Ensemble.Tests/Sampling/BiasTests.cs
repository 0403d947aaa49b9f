using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Mixing;
using Mesh.Ensemble.Tests.TokenLoop;
using Mesh.Sampling;
using Mesh.Simulation.Experts;

namespace Mesh.Ensemble.Tests.Sampling;

public sealed class BiasTests
{
    private const int Vocabulary = 30, Rare = 9;
    private const float Never = float.NegativeInfinity;

    [Theory]
    [InlineData(MixMode.Arithmetic, -30, 20, 0), InlineData(MixMode.Geometric, -30, 20, 0), InlineData(MixMode.Arithmetic, -30, 31, Rare)]
    [InlineData(MixMode.Arithmetic, -99, 100, Rare), InlineData(MixMode.Arithmetic, -101, 100, 0), InlineData(MixMode.Geometric, -99, 100, Rare)]
    public void A_bias_acts_on_the_true_probability(MixMode mode, float log, float bias, int drawn)
    {
        var mixture = Mixed(mode, Answer((Rare, log)));
        Assert.Equal((2, drawn), (mixture.TopCount, Greedy(mixture, new() { [Rare] = bias })));
        Assert.Equal(log, mixture.LogProbability(Rare), 1e-3);
    }

    [Theory, InlineData(MixMode.Arithmetic, -40.693), InlineData(MixMode.Geometric, -50)]
    public void Extra_tokens_are_mixed_as_listed_ones_are(MixMode mode, double expected) =>
        Assert.Equal(expected, Mixed(mode, Answer((Rare, -40)), Answer((Rare, -60))).LogProbability(Rare), 1e-3);

    [Fact]
    public void A_ban_of_all_listed_tokens_leaves_the_next_best() =>
        Assert.Equal(Rare, Greedy(Mixed(MixMode.Arithmetic, Answer((4, -26), (Rare, -25))), new() { [0] = -100, [1] = -100 }));

    [Fact]
    public void A_suppressed_token_is_not_drawn_even_where_a_grammar_proposes_it()
    {
        var mixture = Mixed(MixMode.Arithmetic, Answer());
        Assert.Equal(1, Greedy(mixture, new() { [0] = Never }));
        Assert.Equal(5, Greedy(mixture, new() { [0] = Never, [4] = Never }, new OnlyThese(0, 4, 5)));
        Assert.Throws<ConstraintException>(() => Greedy(mixture, new() { [4] = Never }, new OnlyThese(4)));
        Assert.Throws<ConstraintException>(() => Greedy(mixture, new() { [0] = Never, [1] = Never }));
    }

    [Fact]
    public void A_banned_token_does_not_win_by_being_the_only_known_one_that_a_grammar_allows() =>
        Assert.Equal(5, Greedy(Mixed(MixMode.Arithmetic, Answer((Rare, -20))), new() { [Rare] = -100 }, new OnlyThese(5, Rare)));

    [Theory]
    [InlineData(true, Rare, -30f, null), InlineData(false, Rare, -30f, "wrong-count"), InlineData(true, Vocabulary, -30f, "bad-token")]
    [InlineData(true, Rare, -0.5f, "bad-tail"), InlineData(true, Rare, -3f, "bad-tail"), InlineData(true, Rare, float.NaN, "bad-tail")]
    public void Extra_tokens_must_be_asked_for_and_fit_into_the_tail(bool isBiased, int token, float log, string? fault)
    {
        var (request, reply) = (new StepRequest(), new StepReply());
        if (isBiased)
            request.Biases.Set(Rare, 1);
        reply.AddDistribution().CopyFrom(Answer((token, log)));
        Assert.Equal(fault, AnswerCheck.Fault(request, reply, Vocabulary));
    }

    [Theory]
    [InlineData(false, MixMode.Geometric, 1), InlineData(true, MixMode.Arithmetic, 1), InlineData(true, MixMode.Geometric, 0)]
    public void Biases_do_not_go_to_an_untrusted_expert_that_could_veto(bool isUntrusted, MixMode mode, int sent)
    {
        var (pool, toy) = (new ToyPool(new() { Mix = mode }), new ToyExpert(ExpertId.Parse("watched"), new(Vocabulary, 1)));
        var watched = new Watched(toy);
        var card = toy.Card with { ModelPath = isUntrusted ? ModelSource.OnMachine("far").ModelPath : toy.Card.ModelPath };
        pool.Add("other");
        pool.Put(new ExpertPeer(card, watched) { Standing = new() { IsOwn = !isUntrusted } });

        var events = pool.Ask(ToyPool.Request([1, 2], tokens: 5) with { Sampling = new() { LogitBias = new Dictionary<int, float> { [Rare] = 100 } } });

        Assert.All(events, drawn => Assert.Equal(Rare, drawn.Token));
        Assert.Equal([sent], watched.Counts);
    }

    /// <summary>Lists the tokens 0 and 1, which have all the mass.</summary>
    private static SparseDistribution Answer(params (int Token, float Log)[] extra)
    {
        var answer = new SparseDistribution();
        answer.Add(0, MathF.Log(0.75f));
        answer.Add(1, MathF.Log(0.25f));
        foreach (var (token, log) in extra)
            answer.Extra.Set(token, log);
        return answer;
    }

    private static Mixture Mixed(MixMode mode, params SparseDistribution[] answers)
    {
        var mixture = new Mixture(Vocabulary);
        mixture.Mix(answers, [.. answers.Select(_ => 1f)], mode);
        return mixture;
    }

    private static int Greedy(Mixture mixture, Dictionary<int, float> biases, ITokenConstraint? constraint = null)
    {
        var sampler = new Sampler(new() { Temperature = 0, LogitBias = biases }, [], 0, constraint);
        sampler.Prepare(mixture);
        return sampler.Draw(0, 0);
    }

    private sealed class Watched(ToyExpert toy) : IExpertChannel
    {
        public HashSet<int> Counts { get; } = [];
        public ExpertId Expert => toy.Expert;
        public void Release(SessionId session) => toy.Release(session);

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            Counts.Add(request.Biases.Count);
            return toy.StepAsync(request, reply, cancellationToken);
        }
    }
}
