namespace Mesh.Tool.Documents;

/// <summary>A folder of this computer that feeds a collection.</summary>
/// <param name="Root">Absolute, without links.</param>
/// <param name="Prefix">Of its files' names, which keeps them apart from other folders'. Empty, or it ends with a slash.</param>
internal sealed record LocalFolder(string Root, string Prefix)
{
    /// <summary>The files and subfolders that were added, relative to the root. The empty path is the whole folder.</summary>
    public HashSet<string> Parts { get; set; } = [];

    /// <summary>Of the collection's files that came from here. A sync removes no others.</summary>
    public HashSet<string> Names { get; set; } = [];

    public string NameOf(string path) => Prefix + Path.GetRelativePath(Root, path).Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>Whether a file's name is this one, or lies in the folder of this name.</summary>
    public static bool IsAt(string file, string name) => $"{file}/".StartsWith($"{name.TrimEnd('/')}/", StringComparison.Ordinal);
}
