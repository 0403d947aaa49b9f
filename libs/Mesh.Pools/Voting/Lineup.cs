using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Gating;

namespace Mesh.Pools.Voting;

/// <summary>Why a candidate has its role.</summary>
internal enum RoleReason { Strongest, Chosen, NearEqual, Ratings, TextGate, QuestionGate, Examples, NotChosen, TooSmall, SameWeights }

/// <summary>What the mesh has learned about its experts.</summary>
/// <param name="UsesGate">False: the settings or the phase leave examples and trained gates without effect.</param>
/// <param name="Gate">The trained gate, if it is for this family's tokenizer.</param>
/// <param name="IsRatedAbove">Whether people like the first expert's answers better than the second's, beyond chance.</param>
internal sealed record Learned(bool UsesGate = true, GateModel? Gate = null, Func<ExpertId, ExpertId, bool>? IsRatedAbove = null);

/// <summary>
/// Who answers for the default ensemble, and why. Loading, requests and lists all go by it. A much weaker member makes a mix both worse
/// and slower, so it must earn its vote.
/// </summary>
internal sealed class Lineup
{
    private readonly Func<ExpertId, bool> _canAnswer;
    private readonly Lazy<Learned> _learned;
    private readonly bool _isChosen;

    /// <param name="canAnswer">Whether an expert answers at once, or after a load or a short wait.</param>
    /// <param name="learned">Is only asked for a candidate that has to earn its vote.</param>
    public Lineup(Ranking ranking, Func<ExpertId, bool> canAnswer, Func<Learned> learned)
    {
        (Ranking, _canAnswer, _learned) = (ranking, canAnswer, new(learned));
        Leader = Succession.FirstOrDefault(one => canAnswer(one.Id)) ?? Succession.FirstOrDefault();
        _isChosen = ranking.Chosen.Any(one => one.Id == Leader?.Id);
    }

    public Ranking Ranking { get; }

    /// <summary>The first that can answer. If none can, it is the one that requests wait for. Null without candidates.</summary>
    public Candidate? Leader { get; }

    /// <summary>The order in which candidates become the leader.</summary>
    public IEnumerable<Candidate> Succession => Ranking.Chosen.Concat(Ranking.All);

    public bool CanAnswer(ExpertId expert) => _canAnswer(expert);

    public bool Votes(ExpertId expert) => RoleOf(expert) <= MemberRole.Voter;

    public bool IsMember(ExpertId expert) => RoleOf(expert) <= MemberRole.Specialist;

    /// <summary>A member keeps its role while it cannot answer, since it may come back during an answer.</summary>
    public MemberRole RoleOf(ExpertId expert) => Ranking.Find(expert) is not { } one ? MemberRole.None : ReasonOf(one) switch
    {
        _ when expert == Leader!.Id => MemberRole.Leader,
        RoleReason.NotChosen or RoleReason.TooSmall or RoleReason.SameWeights => MemberRole.Fallback,
        RoleReason.QuestionGate or RoleReason.Examples => MemberRole.Specialist,
        _ => MemberRole.Voter,
    };

    public RoleReason ReasonOf(Candidate one)
    {
        if (_isChosen)
            return Ranking.Chosen.Any(chosen => chosen.Id == one.Id) ? RoleReason.Chosen : RoleReason.NotChosen;
        if (one.Id == Leader!.Id)
            return RoleReason.Strongest;
        // What an untrusted machine claims must not take anybody's vote.
        if (Leader.IsUntrusted)
            return RoleReason.NearEqual;
        if (one.Card.Parameters > 0 && 2 * one.Card.Parameters < Leader.Card.Parameters)
            return EarnedBy(one) ?? RoleReason.TooSmall;
        return BetterCopyOf(one) is null ? RoleReason.NearEqual : EarnedBy(one) ?? RoleReason.SameWeights;
    }

    /// <summary>The quantization of the same weights that votes in its place.</summary>
    public Candidate? BetterCopyOf(Candidate one) => Ranking.BetterCopyOf(one) is not { } best ? null
        : _canAnswer(best.Id) ? best
        : one.IsOtherQuantizationOf(Leader!) ? Leader : null;

    /// <summary>Null unless the leader is a worse choice than <paramref name="usual"/>, which is gone.</summary>
    public FallbackReport? FallbackFor(Candidate? usual) => usual is { IsUntrusted: false } && Leader is not null && !_canAnswer(usual.Id)
        && (Leader.Strength.CompareTo(usual.Strength) < 0 || (Ranking.Chosen.Count > 0 && !_isChosen))
            ? new(usual.Id.Value, Leader.Id.Value)
            : null;

    private RoleReason? EarnedBy(Candidate one)
    {
        var (usesGate, gate, isRatedAbove) = _learned.Value;
        if (isRatedAbove?.Invoke(one.Id, Leader!.Id) == true)
            return RoleReason.Ratings;
        if (!usesGate)
            return null;
        var isKnown = gate?.Experts.Contains(one.Id.Value) == true;
        if (isKnown && gate!.Question is not null)
            return RoleReason.QuestionGate;
        // A gate of texts is fitted to perplexity. That measures a base model's work, but says little about a chat model's answers.
        if (isKnown && Leader!.Card.PromptFormat is null && gate!.Experts.Contains(Leader.Id.Value))
            return RoleReason.TextGate;
        return one.HasExamples ? RoleReason.Examples : null;
    }
}
