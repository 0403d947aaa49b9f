using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Gating.Priors;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Configurations;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Questions;
using Mesh.Serving.Answers;

namespace Router.Api.Features.Learning.Answers;

/// <summary>What feedback says for one answer: a bonus for each expert, drawn once. It also hears how the answer went, and makes the <see cref="Decision"/> of both.</summary>
internal sealed class Guidance : IGatePrior, IChoiceObserver
{
    /// <summary>Of more experts, those with the least part in the answer are not kept.</summary>
    private const int MostParts = 16;

    private readonly LearningMethod _method;
    private readonly Question _question;
    private readonly string? _note;
    private readonly Dictionary<ExpertId, Tally> _experts;
    private PriorSum? _both;

    /// <param name="draw">The bonus of an expert.</param>
    public Guidance(LearningMethod method, Question question, IReadOnlyList<Candidate> experts, Advice? advice, Func<Candidate, Belief, float> draw)
    {
        (_method, _question, _note) = (method, question, advice?.Note);
        _experts = experts.Select((expert, i) => (Expert: expert, Belief: advice?.Beliefs[i] ?? default))
            .ToDictionary(e => ExpertId.Parse(e.Expert.Expert), e => new Tally(e.Expert, e.Belief, draw(e.Expert, e.Belief)));
    }

    /// <summary>What people had decided when it was drawn. When they decide otherwise, it counts no more.</summary>
    public LearningSettings? Settings { get; init; }

    /// <summary>Changes with the feedback that had a say; empty where none had.</summary>
    public string Basis { get; init; } = "";

    /// <inheritdoc cref="Decision.Pool"/>
    public string? Pool { get; init; }

    public bool IsNeutral => _experts.Values.All(expert => expert.Bonus == 0);

    /// <summary>The routing with these bonuses, while they count. The prior stays the same object, so a running answer keeps its gate.</summary>
    public RoutingSnapshot AddTo(RoutingSnapshot routing) => routing is SessionSnapshot { Phase.Effective: not 1 } session && session.Learning == Settings
        ? routing with { Prior = routing.Prior is { } standings ? _both ??= new(standings, this) : this }
        : routing;

    /// <summary>An expert that came later has no bonus.</summary>
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        for (var i = 0; i < experts.Length; i++)
            scores[i] += _experts.GetValueOrDefault(experts[i].Id)?.Bonus ?? 0;
    }

    /// <param name="score">With the bonus.</param>
    public void OnFirstScore(ExpertId expert, double score)
    {
        if (_experts.TryGetValue(expert, out var tally))
            tally.Score = (float)score;
    }

    public void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens)
    {
        if (_experts.TryGetValue(expert, out var tally))
            tally.Weight += weight * tokens;
    }

    /// <summary>Null before the first token.</summary>
    public Decision? Decide()
    {
        var asked = _experts.Values.Where(e => e.Score is not null).Select(e => (Tally: e, e.Weight, Score: e.Score!.Value)).ToList();
        var total = asked.Sum(e => e.Weight);
        if (total <= 0)
            return null;
        var best = asked.Max(e => e.Score);
        var parts = asked.OrderByDescending(e => e.Score == best).ThenByDescending(e => e.Weight).ThenByDescending(e => e.Score).Take(MostParts)
            .Select(e => new Part(e.Tally.Expert.Expert, e.Tally.Expert.Prior, e.Score - e.Tally.Bonus, e.Tally.Belief, e.Tally.Bonus, e.Weight / total));
        return new(_method, _question, [.. parts], _note) { Pool = Pool };
    }

    private sealed record Tally(Candidate Expert, Belief Belief, float Bonus)
    {
        public float? Score { get; set; }
        public float Weight { get; set; }
    }
}
