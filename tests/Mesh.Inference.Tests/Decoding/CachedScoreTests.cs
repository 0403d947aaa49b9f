using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Scores stay with a cached prefix, so that asking for them reads nothing twice.</summary>
public sealed class CachedScoreTests : IAsyncLifetime
{
    private const int Scores = 88;
    private static readonly int[] System = Tokens(1, 300);
    private LlamaExpert _expert = null!;

    public async Task InitializeAsync() => _expert = await Session.LoadAsync(TestModels.Arithmetic, ArithmeticFixture.SharedCache with { Threads = 1 });

    public async Task DisposeAsync() => await _expert.DisposeAsync();

    [Theory, InlineData(10), InlineData(3), InlineData(40)]
    public async Task Behind_a_known_system_text_only_new_tokens_and_the_one_before_them_are_decoded(int length)
    {
        await AskAsync(Tokens(2, 10));
        var question = Tokens(3, length);
        var (decoded, scores) = await AskAsync(question);
        Assert.Equal(length + 1, decoded);
        AssertRight(question, scores);
    }

    [Fact]
    public async Task A_prefix_without_scores_is_read_again_once()
    {
        await AskAsync(Tokens(2, 10), scores: 0);
        Assert.InRange((await AskAsync(Tokens(3, 40))).Decoded, Scores, Scores + 41);
        var question = Tokens(4, 2);
        var (decoded, scores) = await AskAsync(question);
        Assert.Equal(3, decoded);
        AssertRight(question, scores);
    }

    [Fact]
    public async Task Scores_come_back_with_a_prefix_that_was_put_aside()
    {
        await AskAsync(Tokens(2, 10));
        var other = new Session(_expert);
        await other.StepAsync(0, Tokens(9, 50));
        other.Release();
        var question = Tokens(3, 10);
        var (decoded, scores) = await AskAsync(question);
        Assert.Equal(11, decoded);
        AssertRight(question, scores);
    }

    private async Task<(long Decoded, float[] Scores)> AskAsync(int[] question, int scores = Scores)
    {
        var (session, before) = (new Session(_expert), _expert.DecodedTokens);
        var reply = await session.StepAsync(0, [.. System, .. question], scores: scores);
        Assert.Equal(StepStatus.Ok, reply.Status);
        session.Release();
        return (_expert.DecodedTokens - before, reply.Scores.ToArray());
    }

    private static void AssertRight(int[] question, float[] scores)
    {
        using var bare = new BareLoop(TestModels.Arithmetic);
        int[] prompt = [.. System, .. question];
        var rows = bare.LogProbabilities(prompt);
        Assert.Equal(Scores, scores.Length);
        for (var i = 1; i <= Scores; i++)
            Assert.Equal(rows[^(i + 1)][prompt[^i]], scores[^i], 2 * Session.Noise);
    }

    private static int[] Tokens(int seed, int length) => [.. Enumerable.Range(0, length).Select(i => 40 + (seed * 101 + i * 37) % 900)];
}
