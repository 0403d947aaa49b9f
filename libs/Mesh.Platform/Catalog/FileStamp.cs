using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>Tells a model's file from one that has taken its place.</summary>
/// <param name="Id">Hex digits that change with the <see cref="FileVersion"/> of any part.</param>
public readonly record struct FileStamp(string Id, DateTimeOffset Modified)
{
    /// <summary>A missing file has a stamp too.</summary>
    public static FileStamp Of(string path) => Of(path, SplitFile.All(path));

    /// <summary>Of its model, its draft model or head, its projector and its adapters.</summary>
    public static FileStamp Of(ExpertSpec spec) => FilesOf(spec).ToArray() is { Length: > 0 } files ? Of(spec.ModelPath, files) : new("", default);

    /// <summary>All that it names by a path, and the projector and the head beside its model. Names of the hub are left out.</summary>
    public static IEnumerable<string> FilesOf(ExpertSpec spec) => spec.Adapters.Select(adapter => adapter.Path).Prepend(spec.ModelPath).Append(spec.DraftModelPath)
        .Append(spec.HeadPath ?? HeadFiles.Of(spec.ModelPath))
        .Append(ProjectorFiles.Of(spec)).OfType<string>().Where(path => Path.IsPathFullyQualified(path) && !path.Contains('\0')).SelectMany(SplitFile.All);

    private static FileStamp Of(string path, IEnumerable<string> files)
    {
        FileVersion[] parts = [.. files.Select(FileVersion.Of)];
        var facts = string.Join('\n', parts.Select(part => $"{part.RealPath} {part.Facts}").Prepend(path));
        return new(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)).AsSpan(0, 16)), parts.Max(part => part.Modified));
    }
}
