using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;

namespace Mesh.Governance.Acts;

/// <summary>What a router says an answer was made of. It signs that where a request asks for a receipt.</summary>
/// <param name="Router">The node's name.</param>
/// <param name="Answer">The completion's id.</param>
/// <param name="Created">Unix time in seconds.</param>
/// <param name="Label">Where the answer's text comes from.</param>
/// <param name="Texts">Hashes, as <see cref="ValueHash"/> has them: of each of its answers the text, then of each of its calls the function's name and the arguments.</param>
/// <param name="Experts">Those that had a part, most weight first, at most <see cref="MostExperts"/>.</param>
public sealed record AnswerStatement(
    string Mesh, string Router, string Answer, long Created, Label Label, IReadOnlyList<string> Texts, IReadOnlyList<AnswerPart> Experts) : IAct<AnswerStatement>
{
    public const int MostExperts = 64;

    /// <summary>Enough for 128 answers, which is as many as one request can have, with a call each.</summary>
    public const int MostTexts = 384;

    static string IAct<AnswerStatement>.Kind => "answer";

    static JsonTypeInfo<AnswerStatement> IAct<AnswerStatement>.Json => GovernanceJson.Default.AnswerStatement;

    void IAct<AnswerStatement>.Check()
    {
        SignedAct.Require<AnswerStatement>(Answer.Length is > 0 and <= 128, "the answer's id must have 1 to 128 characters.");
        SignedAct.CheckTime<AnswerStatement>(Created);
        SignedAct.Require<AnswerStatement>(Texts.Count <= MostTexts && Experts.Count <= MostExperts, $"it can have at most {MostTexts} texts and {MostExperts} experts.");
        foreach (var text in Texts)
            SignedAct.CheckHash<AnswerStatement>(text);
        foreach (var part in Experts.Where(p => p.Model is not null))
            SignedAct.CheckHash<AnswerStatement>(part.Model!);
    }
}

/// <param name="Share">Of the answer's weight, in ten-thousandths.</param>
/// <param name="Model">Hash of what the expert says to compute with: its files and the library; null: it does not say.</param>
public sealed record AnswerPart(ExpertId Expert, int Share, string? Model = null);
