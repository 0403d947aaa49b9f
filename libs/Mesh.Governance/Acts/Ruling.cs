using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Acts;

/// <summary>What a person found who had a disputed session read again by the declared model.</summary>
public enum RulingVerdict
{
    /// <summary>Every answer is as the declared model gives it.</summary>
    Honest,
    /// <summary>Some are not, and this session alone does not decide.</summary>
    Undecided,
    /// <summary>The declared model did not answer so.</summary>
    Breach,
}

/// <summary>
/// A member's ruling on the session for which an expert was found wrong. It is a record: nothing follows from it. It has no time of its own, so that the same ruling twice is one.
/// </summary>
/// <param name="Session">16 lower hex digits.</param>
/// <param name="Evidence">SHA-256 of the file with the session.</param>
/// <param name="Model">SHA-256 of the model's file that read it again; of one in parts, of all parts in their order.</param>
/// <param name="Answers">How many were compared.</param>
/// <param name="Outside">How many of them lie outside of the band of honest ones.</param>
/// <param name="Worst">How many times as far off as it may be the worst one is, at most <see cref="Farthest"/>.</param>
/// <param name="Worker">Whose key signed the answers; null: no worker's did, and that the expert gave them is the router's word.</param>
public sealed record Ruling(
    string Mesh, string Member, ExpertId Expert, string Session, string Evidence, string Model,
    int Answers, int Outside, double Worst, RulingVerdict Verdict, string? Worker = null) : IAct<Ruling>
{
    public const double Farthest = 1e6;

    static string IAct<Ruling>.Kind => "ruling";

    static JsonTypeInfo<Ruling> IAct<Ruling>.Json => GovernanceJson.Default.Ruling;

    void IAct<Ruling>.Check()
    {
        SignedAct.Require<Ruling>(Session.Length == 16 && SignedAct.IsNonce(Session), "a session must be 16 lowercase hex digits.");
        SignedAct.CheckHash<Ruling>(Evidence);
        SignedAct.CheckHash<Ruling>(Model);
        SignedAct.Require<Ruling>(Answers > 0 && Outside >= 0 && Outside <= Answers,
            "it must cover at least one answer, and the number outside the limits must be between 0 and the total.");
        SignedAct.Require<Ruling>(Worst is >= 0 and <= Farthest, $"the deviation must be 0 to {Farthest:0} times the limit.");
        SignedAct.Require<Ruling>(Outside == 0 == (Verdict == RulingVerdict.Honest), "the verdict must be honest if and only if no answer is outside the limits.");
        SignedAct.Require<Ruling>(Worker is null || VerifierKey.IsName(Worker), "the worker's name is not valid.");
    }
}
