using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>Finds the file of Gemma 4's draft head. A wrong head changes no answer, so the choice is less strict than that of a projector.</summary>
public static class HeadFiles
{
    /// <summary>As GGUF headers name them.</summary>
    public const string Architecture = "gemma4-assistant", ModelArchitecture = "gemma4";

    private const string Word = "mtp", Folder = "MTP";
    private const int MaxFiles = 256;
    private static readonly EnumerationOptions AnyCase = new() { MatchCasing = MatchCasing.CaseInsensitive, IgnoreInaccessible = true };

    /// <summary>The <c>mtp-*.gguf</c> beside a model's file, or in a folder <c>MTP</c> there. Null: there is none.</summary>
    public static string? Of(string model) => ProjectorFiles.Search(model, path => ProjectorFiles.Beside(path, In));

    /// <summary>Whether its header says so.</summary>
    public static bool IsHead(string path) => HeaderOf(path).Kind == Architecture;

    /// <summary>By names alone. Other families have such files too, which are not used and so not downloaded.</summary>
    /// <param name="files">Paths in the repository, with '/'.</param>
    public static string? InRepository(string model, IReadOnlyList<string> files) => !ModelFiles.HasModelName(model) ? null
        : Ranked(model, files.Where(path => !ModelFiles.IsHidden(path))).FirstOrDefault(head =>
            ProjectorChoice.IsVariant(ProjectorChoice.NameOf(model), ModelOf(head))
            && $" {ModelOf(head)} ".Contains(" gemma 4 ", StringComparison.Ordinal));

    private static string? In(string folder, string model)
    {
        var files = new[] { folder, Path.Combine(folder, Folder) }.Where(Directory.Exists)
            .SelectMany(place => Directory.EnumerateFiles(place, $"{Word}*", AnyCase).Take(MaxFiles));
        string[] heads = [.. Ranked(model, files).Where(path => !ModelFolder.IsBeingDownloaded(path, new(Links.RealPath(path))))];
        if (heads.Length == 0 || HeaderOf(model) is not { Kind: ModelArchitecture, Width: var width })
            return null;
        // A namesake that does not fit is taken last, so that the log says what is wrong with it.
        return Array.Find(heads, head => HeaderOf(head) is { Kind: Architecture } header && header.Width == width)
            ?? Array.Find(heads, head => ModelOf(head) == ProjectorChoice.NameOf(model));
    }

    /// <summary>Namesakes first. Then the publisher's default, which names no quantization, and the small ones.</summary>
    private static IEnumerable<string> Ranked(string model, IEnumerable<string> files) => files
        .Where(path => ModelFiles.IsGguf(path) && Path.GetFileName(path).Split('-', '_', '.')[0].Equals(Word, StringComparison.OrdinalIgnoreCase))
        .OrderBy(head => ModelOf(head) != ProjectorChoice.NameOf(model))
        .ThenBy(head => ProjectorChoice.Quantisation().Match(Path.GetFileName(head)).Value.ToUpperInvariant() switch
        {
            "" => 0,
            "Q8_0" => 1,
            ['Q', ..] => 2,
            _ => 3,
        })
        .ThenBy(head => head, StringComparer.Ordinal);

    private static string ModelOf(string head) => ProjectorChoice.NameOf(Path.GetFileName(head)[Word.Length..]);

    private static PairingFacts HeaderOf(string path) => ModelFiles.PairingOf(new(Links.RealPath(path)));
}
