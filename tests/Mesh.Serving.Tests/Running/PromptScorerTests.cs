using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.TokenLoop;
using Mesh.Sampling;
using Mesh.Serving.Running;
using Mesh.Simulation.Experts;

namespace Mesh.Serving.Tests.Running;

public sealed class PromptScorerTests
{
    private static readonly int[] Prompt = [1, 2, 3, 4, 25, 5, 6, 7];

    private readonly ToyExpert _whole = new(ExpertId.Parse("whole"), new(30, 1), Prompt.Length);

    [Theory, InlineData(30, 4), InlineData(20, 100)]
    public async Task A_member_scores_as_far_as_its_window_and_its_vocabulary_reach(int vocabulary, int context)
    {
        var part = new ToyExpert(ExpertId.Parse("part"), new(vocabulary, 2), context);
        var scores = await ScoreAsync(Prompt, part, _whole);
        for (var at = 1; at < Prompt.Length; at++)
        {
            ToyExpert[] members = at < 4 ? [part, _whole] : [_whole];
            Assert.Equal(Math.Log(members.Average(member => Math.Exp(member.Model.LogProbabilities(Prompt.AsSpan(0, at))[Prompt[at]]))), scores[at], 1e-4);
        }
    }

    [Fact]
    public async Task A_prompt_beyond_the_longest_window_is_refused() =>
        Assert.Equal(Prompt.Length, (await Assert.ThrowsAsync<ContextLengthException>(() => ScoreAsync([.. Prompt, 1], new(ExpertId.Parse("part"), new(30, 2), 4), _whole))).Limit);

    private static Task<float[]> ScoreAsync(int[] prompt, params ToyExpert[] experts) => new PromptScorer(TimeProvider.System)
        .ScoreAsync(prompt, new(new() { Gate = GateKind.Uniform, Mix = MixMode.Arithmetic }), [.. SimulatedPool.Of(experts).Peers], default);
}
