using System.Text.Json;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Receipts;

/// <summary>The fields of an answer's statement and of a report that a receipt is checked by. Later releases must keep them, or this one calls their receipts forged.</summary>
internal sealed record NoteFacts(
    string Mesh, string Router, IReadOnlyList<string>? Texts = null, int? Heads = null, string? Root = null, IReadOnlyList<string>? Images = null,
    string? Governance = null);

/// <summary>A note of a receipt whose signature holds.</summary>
/// <param name="Act">Null if a newer release wrote it.</param>
/// <param name="Unknown">What in it this release does not know; null: nothing.</param>
internal sealed record RouterNote<T>(NoteFacts Facts, T? Act, string? Unknown) where T : class, IAct<T>
{
    /// <param name="versions">The genesis's configuration, and those that the receipt has proven.</param>
    /// <param name="isBatch">It is a fleet's report, which governance signs.</param>
    /// <exception cref="FormatException">It is malformed.</exception>
    /// <exception cref="UnprovenReceiptException">No router of the mesh signed it.</exception>
    public static RouterNote<T> Read(string text, IReadOnlyList<MeshConfiguration> versions, bool isBatch = false)
    {
        var note = SignedNote.Parse(text);
        var facts = FactsOf(note);
        var keys = versions.SelectMany(version => !isBatch ? version.RouterKeys(facts.Router)
            : version.Nodes.Where(n => n.Name == facts.Governance && n.Kind == NodeKind.Governance).Select(n => n.Verifier.As(KeyKind.Note)));
        if (facts.Mesh != versions[0].Mesh || !keys.Any(note.IsSignedBy))
            throw new UnprovenReceiptException(
                $"No {(isBatch ? "governance" : $"router '{facts.Router}'")} of the mesh '{versions[0].Mesh}' signed the receipt's {T.Kind}.");
        try
        {
            return new(facts, SignedAct.Parse<T>(text).Act, null);
        }
        catch (ActRefusedException fault)
        {
            return new(facts, null, fault.Unknown ?? throw new FormatException(fault.Message, fault));
        }
    }

    private static NoteFacts FactsOf(SignedNote note)
    {
        try
        {
            return JsonSerializer.Deserialize(note.Text.Split('\n')[1], ReceiptsJson.Default.NoteFacts) ?? throw new JsonException("It is null.");
        }
        catch (JsonException fault)
        {
            throw new FormatException($"Invalid {T.Kind}: {JsonFault.Of(fault)}", fault);
        }
    }
}
