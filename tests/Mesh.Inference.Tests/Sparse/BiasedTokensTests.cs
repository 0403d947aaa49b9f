using Mesh.Contracts.Steps;
using Mesh.Inference.Tests.Decoding;

namespace Mesh.Inference.Tests.Sparse;

public sealed class BiasedTokensTests(ArithmeticFixture model) : IClassFixture<ArithmeticFixture>
{
    private readonly int[] _prompt = model.Tokenizer.Encode("17 + 25 = 42. 11 + 12 =", addSpecial: true);

    [Fact]
    public async Task A_biased_token_has_its_true_probability_after_every_draft_and_the_listed_ones_stay()
    {
        var rows = model.Bare.LogProbabilities(_prompt)[^4..];
        var rare = Array.IndexOf(rows[^1], rows[^1].Min());
        var plain = await new Session(model.Expert).StepAsync(0, _prompt, drafts: 3);
        var biased = await new Session(model.Expert) { Biases = { [rare] = 20, [StepLimits.Vocabulary - 1] = 5 } }.StepAsync(0, _prompt, drafts: 3);

        Assert.Null(plain.Distributions[^1].Find(rare));
        for (var i = 0; i < rows.Length; i++)
        {
            Assert.Equal(rows[i][rare], biased.Distributions[i].Find(rare)!.Value, Session.Noise);
            Session.AssertNear(rows[i], biased.Distributions[i]);
            Assert.Equal(0, plain.Distributions[i].Extra.Count);
        }
    }

    [Theory, InlineData(-100f), InlineData(float.NegativeInfinity)]
    public async Task A_ban_of_all_listed_tokens_brings_the_true_next_ones_and_none_is_drafted(float bias)
    {
        var row = model.Bare.LogProbabilities(_prompt)[^1];
        var banned = (await new Session(model.Expert).StepAsync(0, _prompt)).Distributions[0].Ids.ToArray();
        var session = new Session(model.Expert);
        foreach (var token in banned)
            session.Biases[token] = bias;
        var reply = await session.StepAsync(0, _prompt, continuation: 6, draws: (1f, 7));

        var next = Enumerable.Range(0, row.Length).Except(banned).MaxBy(token => row[token]);
        Assert.Equal(row[next], reply.Distributions[0].Find(next)!.Value, Session.Noise);
        Assert.NotEmpty(reply.Continuation.ToArray());
        Assert.Empty(reply.Continuation.ToArray().Intersect(banned));
    }
}
