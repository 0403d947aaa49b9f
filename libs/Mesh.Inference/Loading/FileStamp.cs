using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Loading;

/// <summary>Tells a model's file from one that has taken its place.</summary>
/// <param name="Id">Hex digits that change with the path, size or date of any part.</param>
public readonly record struct FileStamp(string Id, DateTimeOffset Modified)
{
    /// <summary>A missing file has a stamp too.</summary>
    public static FileStamp Of(string path)
    {
        FileInfo[] parts = [.. SplitFile.All(path).Select(Target)];
        var facts = string.Join('\n', parts.Select(part => $"{part.FullName} {(part.Exists ? part.Length : -1)} {part.LastWriteTimeUtc.Ticks}").Prepend(path));
        return new(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)).AsSpan(0, 16)), parts.Max(part => part.LastWriteTimeUtc));
    }

    /// <summary>The hub's cache is made of links.</summary>
    private static FileInfo Target(string path)
    {
        var file = new FileInfo(path);
        try
        {
            return file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
        }
        catch (IOException)
        {
            return file;
        }
    }
}
