using CsCheck;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Experts that read one conversation in several markups, and answer it together.</summary>
public sealed class TranslationTests
{
    private const int Vocabulary = 30;
    private static readonly IReadOnlySet<int> NoEnd = new HashSet<int>();
    private static readonly Gen<int[]> Text = Gen.Int[1, Vocabulary - 1].Array[0, 6];

    /// <summary>What each gives to a token must be what it gives after its own prompt and the answer so far, also where drafts fail and caches are lost.</summary>
    [Fact]
    public void Every_expert_answers_after_its_own_prompt() =>
        Gen.Select(Text, Text, Text, Text, Gen.Select(Gen.Int[0, 4], Gen.Int[0, 12], Gen.Int[1, 1000])).Sample((begin, middle, other, end, how) =>
        {
            var (speculation, forgotten, seed) = how;
            int[] common = [1, .. begin, .. middle, .. end], own = [1, .. begin, .. other, .. end];
            ToyExpert[] experts = [Expert("common", 1), Expert("own", 2)];
            var request = new GenerationRequest
            {
                Prompt = common,
                OwnPrompts = Own("own", own),
                EndTokens = NoEnd,
                MaxTokens = 24,
                Trace = true,
                Sampling = new() { Seed = seed },
            };
            var answer = new List<int>();
            foreach (var next in Run(experts, request, new() { Speculation = speculation, Deterministic = true, K = 2 }))
            {
                foreach (var vote in next.Trace!.Votes)
                {
                    Assert.Null(vote.Dropped);
                    int[] read = [.. vote.Expert.Value == "own" ? own : common, .. answer];
                    Assert.Equal(experts.Single(e => e.Expert == vote.Expert).Model.LogProbabilities(read)[next.Token], vote.LogProbability!.Value, 1e-4f);
                }
                answer.Add(next.Token);
                if (answer.Count % 5 == 0)
                    experts[seed % 2].Forget(forgotten);
            }
            Assert.Equal(24, answer.Count);
        }, iter: 60);

    [Fact]
    public void A_longer_markup_leaves_less_room()
    {
        var request = new GenerationRequest { Prompt = new[] { 1, 2, 3 }, OwnPrompts = Own("own", [1, 5, 5, 5, 5, 2, 3]), EndTokens = NoEnd, MaxTokens = 100 };
        Assert.Equal(20 - 7 + 1, Run([Expert("common", 1, context: 20), Expert("own", 2, context: 20)], request).Count);
        Assert.Equal(100, Run([Expert("common", 1, context: 20), Expert("own", 2, context: 20)], request, new() { SlideAnchor = 2 }).Count);
    }

    [Fact]
    public void What_ends_a_text_in_one_markup_ends_it_for_all()
    {
        var expert = Expert("own", 2);
        const int OwnEnd = 4, End = 9;
        var request = new GenerationRequest
        {
            Prompt = new[] { 1, 2 },
            OwnPrompts = new Prompts(_ => new(new[] { 1, 2 }, [OwnEnd], End)),
            EndTokens = new HashSet<int> { End },
            MaxTokens = 200,
            Sampling = new() { Temperature = 0 },
        };
        var answer = Run([expert], request);
        Assert.DoesNotContain(answer, next => next.Token == OwnEnd);
        var (text, last) = (new List<int> { 1, 2 }, answer[^1]);
        text.AddRange(answer.SkipLast(1).Select(next => next.Token));
        var row = expert.Model.LogProbabilities(text.ToArray());
        Assert.Equal((End, FinishReason.Stop), (last.Token, last.Finish));
        Assert.Equal(Math.Log(Math.Exp(row[OwnEnd]) + Math.Exp(row[End])), last.LogProbability, 1e-4);
    }

    private static Prompts Own(string expert, int[] prompt) => new(peer => peer.Id.Value == expert ? new(prompt, [], 0) : null);

    private sealed class Prompts(Func<ExpertPeer, OwnPrompt?> write) : IOwnPrompts
    {
        public OwnPrompt? Of(ExpertPeer expert) => write(expert);
    }

    private static ToyExpert Expert(string name, int seed, int context = 4096) => new(ExpertId.Parse(name), new WholeTextModel(seed), context);

    private static List<TokenEvent> Run(ToyExpert[] experts, GenerationRequest request, EnsembleOptions? options = null) =>
        new EnsembleTokenLoop(SimulatedPool.Of(experts), options ?? new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance)
            .RunAsync(request).ToBlockingEnumerable().ToList();

    /// <summary>Every token that it has read counts, and its place.</summary>
    private sealed class WholeTextModel(int seed) : ToyModel(Vocabulary, seed)
    {
        public override float[] LogProbabilities(ReadOnlySpan<int> context)
        {
            var hash = 17;
            foreach (var token in context)
                hash = unchecked(hash * 31 + token);
            return base.LogProbabilities([hash & 0xFFFF, hash >> 16 & 0xFFFF]);
        }
    }
}
