using System.Text;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;

namespace Mesh.Governance.Acts;

/// <summary>What a router says an answer was made of. It signs that where a request asks for a receipt.</summary>
/// <param name="Router">The name of the node, or of the replica's fleet.</param>
/// <param name="Answer">The completion's id.</param>
/// <param name="Created">Unix time in seconds.</param>
/// <param name="Label">Where the answer's text comes from.</param>
/// <param name="Texts">Hashes, as <see cref="ValueHash"/> has them: of each of its answers the text, then of each of its calls the function's name and the arguments.</param>
/// <param name="Experts">Those that had a part, most weight first, at most <see cref="MostExperts"/>.</param>
/// <param name="Machines">Every replica that was given the text, those of untrusted machines first.
/// Null in a mesh without joined machines, unless a further replica read it.</param>
/// <param name="MoreMachines">How many of them did not fit into the statement; null: none.</param>
/// <param name="Spans">Who wrote what, where an answer was written in parts; at most <see cref="MaxSpans"/>. Null otherwise.</param>
/// <param name="Images">SHA-256 of the file of each image that the model was given, in their order. Null without images.</param>
public sealed record AnswerStatement(
    string Mesh, string Router, string Answer, long Created, Label Label, IReadOnlyList<string> Texts, IReadOnlyList<AnswerPart> Experts,
    IReadOnlyList<AnswerMachine>? Machines = null, int? MoreMachines = null, IReadOnlyList<AnswerSpan>? Spans = null, IReadOnlyList<string>? Images = null)
    : IAct<AnswerStatement>
{
    public const int MostExperts = 64, MostMachines = 256, MaxSpans = 32;

    /// <summary>Room in a note for the router's signature.</summary>
    private const int SignatureBytes = 512;

    /// <summary>Enough for 128 answers, which is as many as one request can have, with a call each. Images count too: a note has no room for more hashes.</summary>
    public const int MostTexts = 384;

    static string IAct<AnswerStatement>.Kind => "answer";

    static JsonTypeInfo<AnswerStatement> IAct<AnswerStatement>.Json => GovernanceJson.Default.AnswerStatement;

    /// <summary>With as many of the machines as a note has room for, and the number of the others.</summary>
    public AnswerStatement With(IReadOnlyList<AnswerMachine> machines)
    {
        for (var count = Math.Min(machines.Count, MostMachines); ; count -= 1 + count / 16)
        {
            var act = this with { Machines = [.. machines.Take(count)], MoreMachines = count < machines.Count ? machines.Count - count : null };
            if (count == 0 || Encoding.UTF8.GetByteCount(SignedAct.TextOf(act)) <= SignedAct.MostBytes - SignatureBytes)
                return act;
        }
    }

    void IAct<AnswerStatement>.Check()
    {
        SignedAct.Require<AnswerStatement>(Answer.Length is > 0 and <= 128, "the answer's id must have 1 to 128 characters.");
        SignedAct.CheckTime<AnswerStatement>(Created);
        SignedAct.Require<AnswerStatement>(Texts.Count <= MostTexts && Experts.Count <= MostExperts, $"it can have at most {MostTexts} texts and {MostExperts} experts.");
        SignedAct.Require<AnswerStatement>(Machines is null || (Machines.Count <= MostMachines && Machines.All(m => m is { Share: >= 0 and <= 10_000 })),
            $"it can have at most {MostMachines} machines, each with a share of 0 to 10000.");
        SignedAct.Require<AnswerStatement>(MoreMachines is null or > 0, "the number of machines that are not listed must be 1 or more.");
        SignedAct.Require<AnswerStatement>(Spans is null || (Spans.Count <= MaxSpans && Spans.All(s => s is { Choice: >= 0, From: >= 0 } && s.To >= s.From)),
            $"it can have at most {MaxSpans} spans, and none can end before it begins.");
        SignedAct.Require<AnswerStatement>(Images is null || (Images.Count > 0 && Texts.Count + Images.Count <= MostTexts),
            $"its list of images cannot be empty, and it can have at most {MostTexts} texts and images.");
        foreach (var hash in Texts.Concat(Images ?? []))
            SignedAct.CheckHash<AnswerStatement>(hash ?? "");
        foreach (var part in Experts.Where(p => p.Model is not null))
            SignedAct.CheckHash<AnswerStatement>(part.Model!);
    }
}

/// <param name="Share">Of the answer's weight, in ten-thousandths.</param>
/// <param name="Model">Hash of what the expert says to compute with: its files and the library; null: it does not say.</param>
/// <param name="Unaudited">True: another server computed it, which no audit can check. Null otherwise.</param>
public sealed record AnswerPart(ExpertId Expert, int Share, string? Model = null, bool? Unaudited = null);

/// <summary>A replica that was given the text of a request. A split one is listed again, with a share of 0, for each joined machine that had a stage.</summary>
/// <param name="Untrusted">It is on a joined machine that was not invited as one of the mesh's own.</param>
/// <param name="Share">Of the answer's weight, in ten-thousandths; 0 for one that only read.</param>
/// <param name="Machine">The name of the joined machine or the worker; null: it is not known.</param>
public sealed record AnswerMachine(ExpertId Replica, ExpertId Expert, bool Untrusted, int Share, string? Machine = null);

/// <summary>One part of an answer, and the expert that weighed most in it.</summary>
/// <param name="Choice">The number of the answer, from 0.</param>
/// <param name="From">Where it begins in that answer's text, in Unicode code points.</param>
/// <param name="To">Where it ends, likewise.</param>
public sealed record AnswerSpan(int Choice, int From, int To, ExpertId Expert);
