using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Texts;
using Mesh.Ledger.Signing;
using Mesh.Platform.Files;

namespace Mesh.Fieldprint.Records;

/// <summary>A session as its router recorded it. As a file it lets anybody who has the model judge for himself what the expert answered; it holds the prompt.</summary>
/// <param name="Note">What the expert's worker signed at its end; null: nothing.</param>
/// <param name="Steps">In the order in which they were answered. Of a very long session the last ones are left out.</param>
public sealed record SessionEvidence(ExpertId Expert, SessionId Session, string? Note, IReadOnlyList<Exchange> Steps)
{
    /// <summary>The file format this build reads and writes.</summary>
    public const int Version = 1;

    private const int MostBytes = 64 << 20;
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    /// <summary>The first of the keys that signed exactly this record; null: none of them did, and that the expert answered so is the router's word.</summary>
    public VerifierKey? SignerAmong(IEnumerable<VerifierKey> keys)
    {
        var chain = new HeadChain();
        foreach (var step in Steps)
            chain.Add(step.Request.Span, step.Reply.Span);
        return Note is not null && SessionHead.Of(Expert, Session, chain).IsIn(Note, keys, out var signer) ? signer : null;
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(
        new EvidenceFile(Version, Expert.Value, Session.Value, Note, [.. Steps.Select(s => new StepFile(s.Request.ToArray(), s.Reply.ToArray()))]), Json);

    /// <exception cref="InvalidDataException">It is no such file, or of another version; the message names the file.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static SessionEvidence Load(string path)
    {
        var text = TextFile.Read(path, MostBytes);
        try
        {
            var file = JsonFile.Parse<EvidenceFile>(text, Json) ?? throw new InvalidDataException($"{path} is empty.");
            if (file.Version > Version)
                throw new NewerFormatException(path, $"format {file.Version}");
            if (file.Version != Version)
                throw new InvalidDataException($"{path} has format version {file.Version}; this build reads version {Version}.");
            return new(ExpertId.Parse(file.Expert), new(file.Session), file.Note, [.. file.Steps.Select(s => new Exchange(s.Request, s.Reply))]);
        }
        catch (Exception fault) when (fault is JsonException or FormatException)
        {
            throw new InvalidDataException($"{path} is not a recorded session: {(fault is JsonException json ? JsonFault.Of(json, text) : fault.Message)}", fault);
        }
    }

    private sealed record EvidenceFile(
        [property: JsonRequired] int Version, [property: JsonRequired] string Expert, [property: JsonRequired] ulong Session, string? Note, [property: JsonRequired] IReadOnlyList<StepFile> Steps);

    private sealed record StepFile([property: JsonRequired] byte[] Request, [property: JsonRequired] byte[] Reply);
}
