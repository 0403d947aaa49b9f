using Mesh.Contracts.Labels;
using Mesh.Platform.Files;
using Mesh.Tool.Corrections;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Memories;

/// <summary>A file of corrections, in JSON Lines or CSV. All of it is checked here, because the router gets it in several requests.</summary>
internal static class MemoryFile
{
    /// <summary>The router's limits, in characters.</summary>
    public const int MaxQuestion = 2000, MaxCorrection = 4000;

    private const int MaxBytes = 256 << 20;
    private const string Example = """{"question": "Who is on call?", "correction": "Sam is on call."}""";

    /// <param name="path">"-" is standard input.</param>
    /// <param name="untrustedMachines">Only the owner gives this leave. A file, which somebody else may have written, does not.</param>
    public static List<NewMemory> Read(string path, IStandardStreams streams, bool untrustedMachines) => Files.Read(() =>
    {
        var name = path == "-" ? "standard input" : path;
        var text = Decode(name, path != "-" ? TextFile.ReadBytes(path, MaxBytes)
            : TextFile.ReadBytes(streams.Pipe ?? throw ToolException.Usage("Standard input is a terminal. Pipe the corrections in, or name a file."), name, MaxBytes));
        var isTable = MemoryCsv.IsTable(text);
        var memories = isTable ? [.. MemoryCsv.Read(text, name).Select(MemoryOf)] : JsonLines.Parse(text, name, "correction", Example, MemoryOf);
        return memories.Count > 0 ? memories
            : throw ToolException.Usage($"'{name}' has no corrections. Write {(isTable ? "them below the header" : $"lines such as {Example}")}.");

        NewMemory MemoryOf(JsonLine line) => new(
            TextOf(line, "question", MaxQuestion), TextOf(line, line.Has("answer") && !line.Has("correction") ? "answer" : "correction", MaxCorrection),
            untrustedMachines, LabelOf(line));
    });

    private static string Decode(string name, byte[] bytes)
    {
        if (bytes is [(byte)'P', (byte)'K', 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..])
            throw ToolException.Usage($"'{name}' is a workbook or an archive. Save the sheet as CSV.");
        try
        {
            return TextFile.Decode(bytes, name);
        }
        catch (InvalidDataException) when (MemoryCsv.FromWindows1252(bytes) is { } table)
        {
            return table;
        }
    }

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
