using Mesh.Contracts.Experts;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Sampling;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>What is left of a text when an expert is disowned is the text that the others write from the first token on that they would have chosen otherwise.</summary>
public sealed class RollBackTests
{
    private const int Length = 120;
    private static readonly string[] Names = ["own1", "own2", "liar", "cheat"];
    private static readonly SamplingOptions Seeded = new() { Seed = 7 };
    private static readonly SamplingOptions Penalized = Seeded with { RepetitionPenalty = 1.2f, FrequencyPenalty = 0.4f, PenaltyWindow = 30 };

    public static TheoryData<string, int> Cases()
    {
        var cases = new TheoryData<string, int>();
        foreach (var name in new[] { "plain", "penalties", "grammar", "speculation", "sliding", "all" })
            foreach (var seed in new[] { 1, 2, 3 })
                cases.Add(name, seed);
        return cases;
    }

    [Theory, MemberData(nameof(Cases))]
    public async Task The_text_is_the_one_of_the_others_from_the_first_token_on_that_differs(string name, int seed)
    {
        var mesh = new Mesh(name, seed);
        var text = await mesh.RunAsync(new() { ["liar"] = 90 });
        var cut = FirstDifference(await mesh.RunAsync([]), text);
        Assert.InRange(cut, 0, 90);
        for (var earlier = Math.Max(0, cut - 4); earlier < cut; earlier++)
            Assert.Equal(text[earlier], (await mesh.WithoutAsync(new() { ["liar"] = earlier }))[earlier]);
        Assert.Equal(await mesh.WithoutAsync(new() { ["liar"] = cut }), text);
    }

    [Theory, InlineData("plain", 40, 70), InlineData("all", 90, 95), InlineData("sliding", 60, 61)]
    public async Task Several_can_be_removed_one_after_the_other(string name, int first, int second)
    {
        var mesh = new Mesh(name, 4);
        var one = await mesh.RunAsync(new() { ["liar"] = first });
        var both = await mesh.RunAsync(new() { ["liar"] = first, ["cheat"] = second });
        var (firstCut, secondCut) = (FirstDifference(await mesh.RunAsync([]), one), FirstDifference(one, both));
        Assert.Equal(await mesh.WithoutAsync(new() { ["liar"] = Math.Min(firstCut, secondCut), ["cheat"] = secondCut }), both);
    }

    [Fact]
    public async Task What_is_older_than_the_kept_answers_stays()
    {
        var mesh = new Mesh("plain", 5, length: 420);
        var text = await mesh.RunAsync(new() { ["liar"] = 400 });
        var cut = FirstDifference(await mesh.RunAsync([]), text);
        Assert.InRange(cut, 400 - KeptAnswers.MostSteps, 400);
        Assert.Equal(await mesh.WithoutAsync(new() { ["liar"] = cut }), text);
    }

    [Theory, InlineData(0), InlineData(10), InlineData(1000)]
    public async Task Who_takes_nothing_back_keeps_what_it_has_and_sees_no_more_of_the_expert(int hold)
    {
        var mesh = new Mesh("speculation", 6);
        var original = await mesh.RunAsync([]);
        var (events, undone) = (new List<TokenEvent>(), 0);
        await foreach (var token in mesh.Loop().RunAsync(mesh.Request with { Hold = hold, Trace = true }))
        {
            events.Add(token);
            Assert.Equal(0, token.TakenBack);
            if (events.Count != 60)
                continue;
            mesh.Last!.Disown(ExpertId.Parse("liar"));
            undone = events.Count;
        }
        Assert.Equal(Length, events.Count);
        Assert.Equal(original.Take(60), events.Take(60).Select(e => e.Token));
        if (hold < Length)
            Assert.DoesNotContain(events.Skip(undone + hold + 16), e => e.Trace!.Votes.Any(v => v.Expert.Value == "liar"));
    }

    [Fact]
    public async Task An_answer_that_is_held_back_whole_is_undone_before_anybody_sees_it()
    {
        var mesh = new Mesh("plain", 8);
        var (held, asked) = (new List<int>(), 0);
        var expected = await mesh.RunAsync(new() { ["liar"] = 90 });
        var loop = mesh.Loop();
        mesh.Answering = () =>
        {
            if (++asked == 91)
                loop.Disown(ExpertId.Parse("liar"));
        };
        await foreach (var token in loop.RunAsync(mesh.Request with { Hold = int.MaxValue }))
            held.Add(token.Token);
        Assert.Equal(expected, held);
    }

    [Fact]
    public async Task The_owner_is_told_of_answers_that_could_not_be_undone()
    {
        var mesh = new Mesh("plain", 9);
        var loop = mesh.Loop();
        var told = new List<(string Expert, string Answer)>();
        loop.OnDisowned = (expert, answers) => told.AddRange(answers.Select(a => (expert.Value, a)));
        await foreach (var _ in loop.RunAsync(mesh.Request with { Answer = "old" }))
        {
        }
        var count = 0;
        await foreach (var _ in loop.RunAsync(mesh.Request with { Answer = "read" }))
            if (++count == 20)
                loop.Disown(ExpertId.Parse("liar"));
        Assert.Equal([("liar", "old"), ("liar", "read")], told);
        count = 0;
        await foreach (var token in loop.RunAsync(mesh.Request with { Answer = "undone", TakesBack = true }))
            if (token.TakenBack == 0 && ++count == 20)
                loop.Disown(ExpertId.Parse("cheat"));
        Assert.Equal([("cheat", "old"), ("cheat", "read")], told.Skip(2));
    }

    private static int FirstDifference(List<int> one, List<int> other) => Enumerable.Range(0, one.Count).First(i => one[i] != other[i]);

    /// <summary>Two experts of one's own and two strangers, all of which shape the text.</summary>
    private sealed class Mesh
    {
        private readonly int _seed;
        private readonly bool _slides;
        private readonly EnsembleOptions _options;

        public Mesh(string name, int seed, int length = Length)
        {
            bool Has(string part) => name == part || name == "all";
            (_seed, _slides) = (seed, Has("sliding"));
            _options = new()
            {
                Speculation = Has("speculation") ? 4 : 0,
                SlideAnchor = _slides ? 4 : null,
                EvidenceWeight = 0.1,
                MinimumDeadline = TimeSpan.FromMinutes(1),
                RefreshInterval = 0,
            };
            Request = new()
            {
                Prompt = new[] { 1, 2, 3, 1, 2 },
                EndTokens = new HashSet<int>(),
                MaxTokens = length,
                Sampling = (Has("penalties") ? Penalized : Seeded) with { Seed = seed },
                NewConstraint = Has("grammar") ? () => new Waves() : null,
            };
        }

        public GenerationRequest Request { get; }
        public EnsembleTokenLoop? Last { get; private set; }
        public Action? Answering { get; set; }

        public EnsembleTokenLoop Loop()
        {
            var peers = Names.Select((name, i) =>
            {
                var toy = new ToyExpert(ExpertId.Parse(name), new(12, 10 * _seed + i), _slides ? 48 : 4096);
                var expert = new DelayedExpert(toy, TimeProvider.System, _ => TimeSpan.Zero) { Answering = (_, _) => Answering?.Invoke() };
                // With drafts, other things are known of what a stranger foresaw: then the text depends on them.
                var isOwn = name.StartsWith("own", StringComparison.Ordinal) || (name == "cheat" && _options.Speculation > 0);
                return new ExpertPeer(toy.Card, name == "own1" ? expert : toy) { Standing = new() { IsOwn = isOwn } };
            });
            return Last = new(new SimulatedPool(peers), _options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        }

        /// <summary>The text when experts are disowned as soon as the reader has so many tokens, all of which it takes back.</summary>
        public async Task<List<int>> RunAsync(Dictionary<string, int> disowned)
        {
            var (loop, text, left) = (Loop(), new List<int>(), disowned.ToDictionary());
            await foreach (var token in loop.RunAsync(Request with { TakesBack = true }))
            {
                text.RemoveRange(text.Count - token.TakenBack, token.TakenBack);
                if (token.TakenBack > 0)
                    continue;
                text.Add(token.Token);
                foreach (var (name, at) in left)
                    if (text.Count == at && left.Remove(name))
                        loop.Disown(ExpertId.Parse(name));
            }
            return text;
        }

        /// <summary>The text when experts take no part from these tokens on. A pace keeps the loop from asking ahead, and without drafts each round is one token.</summary>
        public async Task<List<int>> WithoutAsync(Dictionary<string, int> from)
        {
            var source = new Source { Current = new(_options with { Speculation = 0 }) };
            var (loop, text) = (Loop(), new List<int>());
            Follow();
            await foreach (var token in loop.RunAsync(Request with { Routing = source, Pace = new NoPace() }))
            {
                text.Add(token.Token);
                Follow();
            }
            return text;

            void Follow() => source.Current = source.Current with { Experts = new(null, from.Where(f => f.Value <= text.Count).Select(f => ExpertId.Parse(f.Key))) };
        }
    }

    private sealed class Source : IRoutingSource
    {
        public required RoutingSnapshot Current { get; set; }
    }

    private sealed class NoPace : IGenerationPace, IDisposable
    {
        public ValueTask<IDisposable> EnterAsync(int tokens, CancellationToken cancellationToken) => new(this);

        public void Dispose()
        {
        }
    }

    /// <summary>Every token goes on where all before it have led: what is allowed depends on their sum.</summary>
    private sealed class Waves : ITokenConstraint
    {
        private int _sum;

        public bool Allows(int token) => (token + _sum) % 3 != 0;

        public ReadOnlySpan<int> Propose() => default;

        public void Accept(int token) => _sum += token;
    }
}
