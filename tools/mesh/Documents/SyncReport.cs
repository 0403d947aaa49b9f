using System.Text.Json.Serialization;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Documents;

internal sealed record FileNote(string File, string Reason);

/// <summary>What became of the files in one <c>add</c> or <c>sync</c>.</summary>
internal sealed class SyncReport(Collection collection)
{
    public Collection Collection { get; set; } = collection;

    public int Uploaded { get; set; }

    public int Unchanged { get; set; }

    public List<string> Removed { get; } = [];

    public List<FileNote> Skipped { get; } = [];

    public List<FileNote> Warnings { get; } = [];

    public List<FileNote> Failed { get; } = [];

    [JsonIgnore]
    public string Summary => $"{Plain.Of(Collection.Name)}: {Uploaded} uploaded, {Unchanged} unchanged, {Removed.Count} removed, "
        + $"{Skipped.Count} skipped, {Failed.Count} failed. It has {Count(Collection.Mesh.Passages, "passage")} "
        + $"of {Count(Collection.FileCounts.Completed, "file")}.";

    public void Skip(string file, string reason) => Skipped.Add(new(file, reason));

    /// <summary>In lines that are not wrapped, so that names can be copied and logs searched.</summary>
    public void WriteNotes(Terminal terminal)
    {
        IEnumerable<string> lines =
        [
            .. Skipped.GroupBy(note => note.Reason, note => note.File)
            .Select(same => $"Skipped {same.Count()} ({same.Key}): {Plain.Some([.. same])}"),
            .. Removed is [] ? [] : new[] { $"Removed: {Plain.Some([.. Removed])}" },
            .. Warnings.Select(note => $"Warning: {note.File}: {note.Reason}"),
            .. Failed.OrderBy(note => note.File, StringComparer.Ordinal).Select(note => $"Failed: {note.File}: {note.Reason}"),
        ];
        foreach (var line in lines)
            terminal.Error.Profile.Out.Writer.WriteLine(Plain.Of(line));
        if (Collection.Mesh is { Embedder: { } embedder } details && details.Embedded < details.Passages)
            terminal.Say($"{embedder} embeds the passages in the background. Until then, they are found by their words.");
    }
}
