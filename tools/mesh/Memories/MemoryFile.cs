using Mesh.Contracts.Labels;
using Mesh.Platform.Entries;
using Mesh.Tool.Corrections;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Memories;

/// <summary>A file of corrections, in JSON Lines or CSV. All of it is checked here, because the router gets it in several requests.</summary>
internal static class MemoryFile
{
    /// <summary>The router's limits, in characters.</summary>
    public const int MaxQuestion = 2000, MaxCorrection = 4000;

    private const int MaxBytes = 256 << 20;

    private static readonly EntryForm Form =
        new("correction", ["correction", "answer"], """{"question": "Who is on call?", "correction": "Sam is on call."}""");

    /// <param name="path">"-" is standard input.</param>
    /// <param name="untrustedMachines">Only the owner gives this leave. A file, which somebody else may have written, does not.</param>
    public static List<NewMemory> Read(string path, IStandardStreams streams, bool untrustedMachines) =>
        EntryFile.Read(path, streams, MaxBytes, Form, (line, _) => new NewMemory(
            TextOf(line, "question", MaxQuestion), TextOf(line, Form.AnswerKeyOf(line), MaxCorrection), untrustedMachines, LabelOf(line)));

    private static string TextOf(JsonLine line, string key, int maxLength) => line.TextOrNumber(key) switch
    {
        var text when text.Length > maxLength => throw line.Refusal($"\"{key}\" has {text.Length} characters; the limit is {maxLength}."),
        var text when text.Contains('\0') => throw line.Refusal($"\"{key}\" has a NUL character."),
        var text => text,
    };

    /// <summary>An exported memory keeps its label. Data sets use the same field for other things.</summary>
    private static string? LabelOf(JsonLine line) => line.Is("label", Label.Quarantined.Name()) ? throw line.Refusal("a quarantined text cannot be remembered.")
        : Enum.GetValues<Label>().Select(label => label.Name()).FirstOrDefault(name => line.Is("label", name));
}
