using Mesh.Platform.Entries;
using Mesh.Platform.Files;

namespace Mesh.Tool.Texts;

/// <summary>What a file of questions holds.</summary>
/// <param name="Kind">One entry, for messages: "correction".</param>
/// <param name="Answers">The names of the column beside "question", two or more, the usual one first.</param>
/// <param name="Example">A good line of JSON.</param>
internal sealed record EntryForm(string Kind, string[] Answers, string Example)
{
    public string Header => $"question,{Answers[0]}";

    /// <summary>The first of <see cref="Answers"/> that the entry has, or else the usual one.</summary>
    public string AnswerKeyOf(JsonLine line) => Array.Find(Answers, line.Has) ?? Answers[0];
}

/// <summary>A file of questions with answers, in JSON Lines or CSV.</summary>
internal static class EntryFile
{
    /// <param name="path">"-" is standard input.</param>
    /// <param name="read">Gets each entry, and whether it is a row of a table.</param>
    /// <returns>One or more.</returns>
    /// <exception cref="ToolException">It cannot be read, or an entry is invalid. The message names the line.</exception>
    public static List<T> Read<T>(string path, IStandardStreams streams, int maxBytes, EntryForm form, Func<JsonLine, bool, T> read) => Files.Read(() =>
    {
        var name = path == "-" ? "standard input" : path;
        var text = Decode(name, path != "-" ? TextFile.ReadBytes(path, maxBytes) : TextFile.ReadBytes(
            streams.Pipe ?? throw ToolException.Usage($"Standard input is a terminal. Pipe the {form.Kind}s in, or name a file."), name, maxBytes));
        var isTable = CsvEntries.IsTable(text);
        var entries = isTable ? [.. CsvEntries.Read(text, name, form).Select(line => read(line, true))]
            : JsonLines.Parse(text, name, form.Kind, form.Example, line => read(line, false));
        return entries.Count > 0 ? entries
            : throw ToolException.Usage($"'{name}' has no {form.Kind}s. Write {(isTable ? "them below the header" : $"lines such as {form.Example}")}.");
    });

    private static string Decode(string name, byte[] bytes)
    {
        if (bytes is [(byte)'P', (byte)'K', 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..])
            throw ToolException.Usage($"'{name}' is a workbook or an archive. Save the sheet as CSV.");
        try
        {
            return TextFile.Decode(bytes, name);
        }
        catch (InvalidDataException) when (CsvEntries.FromWindows1252(bytes) is { } table)
        {
            return table;
        }
    }
}
