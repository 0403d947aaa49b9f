using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Serving.Answers;

/// <summary>Who wrote a choice, or one of its parts, and why. It goes by the weights that the tokens really had.</summary>
/// <param name="quotes">Only admins may read examples, and they would tell an admin what somebody else has asked about.</param>
internal sealed class ChoiceReason(AnswerRun run, bool quotes) : IChoiceObserver
{
    private const int MaxQuoted = 160;

    private readonly Dictionary<ExpertId, double> _weights = [];

    /// <summary>The one that weighed most; null before the first token.</summary>
    public ExpertId? Expert => _weights.Count == 0 ? null : _weights.MaxBy(weight => weight.Value).Key;

    /// <summary>A sentence for people; null before the first token.</summary>
    public string? Text => Expert is not { } expert ? null
        : $"{run.Model.Tag?.Names[0] ?? run.Model.NameOf(expert)} answered, because {CauseOf(expert)}";

    void IGenerationObserver.OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens) =>
        _weights[expert] = _weights.GetValueOrDefault(expert) + weight * tokens;

    private string CauseOf(ExpertId expert)
    {
        var (routing, voters) = (run.Routing.Current, _weights.Count(weight => weight.Value > 0));
        var mix = voters < 2 ? ""
            : FormattableString.Invariant($" It had {100 * _weights[expert] / _weights.Values.Sum():0} % of the weight among {voters} experts.");
        return routing.Question switch
        {
            _ when run.Spread is not null => "its answer won the vote of the consensus.",
            _ when run.Model.Only is not null => "the request named it.",
            { AskedShare: not null } scores when scores.Leader == expert.Value => CauseBy(scores),
            _ when run.Model.Fallback is { } fallback && fallback.Model == expert.Value =>
                $"{run.Model.NameOf(ExpertId.Parse(fallback.Leader))} was not available.",
            { AskedShare: not null } scores =>
                $"the gate's first choice, {run.Model.NameOf(ExpertId.Parse(scores.Leader))}, lost on ratings or could not answer.",
            _ when routing is IGovernedRouting { EffectivePhase: 0 } => "one expert answers alone in phase 0.",
            _ when routing.Options.Gate == GateKind.Uniform && voters > 1 => "all voters count alike.",
            _ when run.Writers.DistinctBy(peer => peer.Id).Count() > 1 || voters > 1 =>
                "the gate scored it best on the text so far, and on any ratings.",
            _ when run.Model.Leader == expert => "it leads this mesh, and no other expert has a vote on this question.",
            _ => "no other expert could take part.",
        } + mix;
    }

    private string CauseBy(QuestionScores scores) => scores.Basis switch
    {
        ChoiceBasis.Examples when quotes && scores.NearestExample is { } example =>
            $"the question is like its examples. The nearest is “{Shortened(example)}”.",
        ChoiceBasis.Examples => "the question is like its examples.",
        ChoiceBasis.Training => "the trained gate gives it questions like this one.",
        ChoiceBasis.Memory => "it takes the questions that come with a memory.",
        _ => "it takes the questions that are no specialist's.",
    };

    private static string Shortened(string text) => text.Length <= MaxQuoted ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxQuoted))}…";
}
