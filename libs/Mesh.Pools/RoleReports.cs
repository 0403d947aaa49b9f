using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Voting;

namespace Mesh.Pools;

/// <summary>Tells people what each expert does in the default ensemble, at one moment.</summary>
public sealed class RoleReports
{
    private readonly ExpertDirectory _experts;
    private readonly ModelChooser _chooser;
    private readonly Lineup _lineup;
    private readonly HashSet<ExpertId> _fitting;

    internal RoleReports(ExpertDirectory experts, ModelChooser chooser)
    {
        (_experts, _chooser, _lineup) = (experts, chooser, chooser.Lineups.Current());
        _fitting = [.. Packing.Fitting(chooser.MembersBy(_lineup), 0).Select(member => member.Id)];
    }

    /// <summary>By role, and then in the order of the catalogue.</summary>
    public IEnumerable<RoleReport> All => _experts.Experts.Where(id => !_experts.IsUnlisted(id)).Select(Of).OrderBy(report => report.Role);

    private string Leader => _lineup.Leader is { } leader ? _experts.NameOf(leader.Id) : "the leader";

    public RoleReport Of(ExpertId expert)
    {
        var (role, reason) = _lineup.Ranking.Find(expert) is not { } one ? Outside(expert)
            : !_lineup.CanAnswer(expert) ? (MemberRole.None, "It cannot answer now.")
            : _lineup.IsMember(expert) && !_fitting.Contains(expert) ? (MemberRole.Fallback, $"It does not fit into memory beside {Leader}.")
            : (_lineup.RoleOf(expert), TextOf(one));
        return new(_experts.NameOf(expert), role, reason);
    }

    private (MemberRole, string) Outside(ExpertId expert) => _experts.Find(expert) switch
    {
        _ when _experts.IsUnlisted(expert) => (MemberRole.None, $"It is a bundled model, and {Leader} has taken its place."),
        _ when _experts.IsVariant(expert) => (MemberRole.None, "It was made with a Modelfile, so it answers only by name."),
        { IsTooLarge: true } or { MissingBytes: > 0 } => (MemberRole.None, "It does not fit into memory."),
        { Model.EmbeddingsOnly: true } => (MemberRole.None, "It is for embeddings only."),
        var status when status?.Model is null || !_chooser.Replicas.CanAnswer(expert) => (MemberRole.None, "It cannot answer now."),
        _ when _experts.ExamplesOf(expert).Count > 0 && !_experts.IsUntrusted(expert) && _chooser.Lineups.Pool.Tokenizers is not null =>
            (MemberRole.Specialist, "It answers the questions that are like its examples."),
        { Model.IsOnServer: true } => (MemberRole.None, "It runs on another server, so its tokens cannot be mixed."),
        _ => (MemberRole.None, $"It is of another family than {Leader}."),
    };

    private string TextOf(Candidate one) => _lineup.ReasonOf(one) switch
    {
        RoleReason.Strongest when _chooser.Lineups.FallbackOf(_lineup) is { } fallback =>
            $"It stands in for {_experts.NameOf(ExpertId.Parse(fallback.Leader))}, which cannot answer now.",
        RoleReason.Strongest => "It is the largest trusted model of its family that can answer.",
        RoleReason.Chosen => "A vote has chosen it.",
        RoleReason.NearEqual when _lineup.Leader!.IsUntrusted => "No trusted model leads, so all vote.",
        RoleReason.NearEqual => $"It has at least half the parameters of {Leader}.",
        RoleReason.Ratings => $"Its answers are rated better than those of {Leader}.",
        RoleReason.TextGate => "The trained gate weighs it.",
        RoleReason.QuestionGate => "It answers the questions that the trained gate gives it.",
        RoleReason.Examples => "It answers the questions that are like its examples.",
        RoleReason.NotChosen => "A vote has chosen others. `mesh propose voters --auto` undoes that.",
        RoleReason.SameWeights => $"It is another quantization of {_experts.NameOf((_lineup.BetterCopyOf(one) ?? _lineup.Leader!).Id)}.",
        _ => $"It has {Math.Max(1, 100 * one.Card.Parameters / _lineup.Leader!.Card.Parameters)} % of the parameters of {Leader}, "
            + "and has not earned a vote.",
    };
}
