using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Labels;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Acts;

/// <summary>One member asks for an operation.</summary>
/// <param name="Created">Unix time in seconds.</param>
/// <param name="Deadline">Votes count before it; unix time in seconds, at most <see cref="MostDays"/> days after <paramref name="Created"/>.</param>
/// <param name="Nonce">16 to 64 hex digits, so that the same can be asked again.</param>
/// <param name="Label">Of what the operation says: text from outside, or worse, needs the tier above. Null: people or code wrote it.</param>
public sealed record Proposal(string Mesh, string Proposer, Operation Operation, string Reason, long Created, long Deadline, string Nonce, Label? Label = null) : IAct<Proposal>
{
    public const int MostDays = 90;

    /// <summary>Longest that a value is promoted for.</summary>
    public const int MostPromotionDays = 366;

    /// <summary>Whoever approves it also lets its proposer undo it with an <see cref="EndTrial"/>. Format 20.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Trial { get; init; }

    /// <summary>Whoever approves it also lets it take effect if it does not pass the checks. Format 27.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptsLoss { get; init; }

    static string IAct<Proposal>.Kind => "proposal";

    static JsonTypeInfo<Proposal> IAct<Proposal>.Json => GovernanceJson.Default.Proposal;

    void IAct<Proposal>.Check()
    {
        SignedAct.CheckReason<Proposal>(Reason, isNeeded: true);
        SignedAct.CheckTime<Proposal>(Created);
        SignedAct.Require<Proposal>(Deadline > Created && Deadline - Created <= MostDays * 86_400L, $"its deadline must be within {MostDays} days after it was created.");
        SignedAct.CheckNonce<Proposal>(Nonce);
        SignedAct.Require<Proposal>(
            !Trial || Operation is TuneModels or SetReplicas or SetVoters, "only tune_models, set_replicas and set_voters can be trials.");
        SignedAct.Require<Proposal>(
            Operation is not EndTrial end || SignedAct.IsHash(end.Proposal), "a trial must be given as its hash, 64 lowercase hex digits.");
        SignedAct.Require<Proposal>(
            Operation is not PromoteValue promotion || (promotion.Until > Created && promotion.Until - Created <= MostPromotionDays * 86_400L),
            $"a promotion must expire within {MostPromotionDays} days after the proposal was created.");
    }
}
