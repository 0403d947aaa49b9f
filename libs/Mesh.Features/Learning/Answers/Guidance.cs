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

namespace Mesh.Features.Learning.Answers;

/// <summary>What feedback says for one answer: a bonus for each expert, drawn once. It also hears how the answer went, and makes the <see cref="Decision"/> of both.</summary>
public sealed class Guidance : IGatePrior, IChoiceObserver
{
    /// <summary>Of more experts, those with the least part in the answer are not kept.</summary>
    private const int MaxParts = 16;

    /// <summary>The bonus at which ratings have lifted the cap on an unproven expert's weight altogether, in nats.</summary>
    private const float BorneOut = 1.5f;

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

    /// <inheritdoc cref="Trial.Draw" path="/returns"/>
    public (string Expert, double Lift)? Tried { get; init; }

    /// <summary>Experts that only an untrusted machine has, where the gate reads the question. No audit can prove them, so ratings must.</summary>
    public IReadOnlyList<ExpertId> Unproven { get; init; } = [];

    public bool IsNeutral => Tried is null && _experts.Values.All(expert => expert.Bonus == 0);

    /// <summary>The routing with these bonuses, while they count. The prior stays the same object, so a running answer keeps its gate.</summary>
    public RoutingSnapshot AddTo(RoutingSnapshot routing) => routing is SessionSnapshot { Phase.Effective: not 1 } session && session.Learning == Settings
        ? routing with { Prior = routing.Prior is { } standings ? _both ??= new(standings, this) : this }
        : routing;

    /// <summary>An expert that came later has no bonus.</summary>
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        for (var i = 0; i < experts.Length; i++)
            scores[i] += (_experts.GetValueOrDefault(experts[i].Id)?.Bonus ?? 0) + (Tried is var (tried, lift) && tried == experts[i].Id.Value ? lift : 0);
    }

    public float Vouches(ExpertPeer peer) => peer.Replica.Name == peer.Id && Unproven.Contains(peer.Id) ? Math.Clamp(_experts[peer.Id].Belief.Mean / BorneOut, 0, 1) : 0;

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
        // The cap keeps an unproven expert from weighing most, but the rating is still about the gate's choice of it.
        if (asked.Find(e => e.Score == best) is { Weight: > 0 } lead && Unproven.Contains(ExpertId.Parse(lead.Tally.Expert.Expert)))
            asked = asked.ConvertAll(e => e with { Weight = e == lead ? total : 0 });
        var parts = asked.OrderByDescending(e => e.Score == best).ThenByDescending(e => e.Weight).ThenByDescending(e => e.Score).Take(MaxParts)
            .Select(e => new Part(e.Tally.Expert.Expert, e.Tally.Expert.Prior, e.Score - e.Tally.Bonus, e.Tally.Belief, e.Tally.Bonus, e.Weight / total));
        return new(_method, _question, [.. parts], _note) { Pool = Pool };
    }

    private sealed record Tally(Candidate Expert, Belief Belief, float Bonus)
    {
        public float? Score { get; set; }
        public float Weight { get; set; }
    }
}
