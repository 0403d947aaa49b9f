using System.Security.Cryptography;
using System.Text;

namespace Mesh.Platform.Catalog;

/// <summary>The LoRA adapters that a backup has brought into a data folder (format 48). Each is known by the path that it had.</summary>
public static class RestoredAdapters
{
    /// <summary>Its place in a backup and in the data folder. The file keeps its name, as far as every system allows that.</summary>
    /// <param name="path">It may be of another operating system.</param>
    public static string NameOf(string path)
    {
        var name = path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..].TrimEnd('.', ' ');
        return $"restored/adapters/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)).AsSpan(0, 16))}/"
            + (name.Length == 0 || name.Any(c => char.IsControl(c) || ":*?\"<>|".Contains(c)) ? "adapter.gguf" : name);
    }

    /// <returns>The copy of the adapter that lay at this path. Null: there is none.</returns>
    public static string? Find(string data, string path) => Path.GetFullPath(NameOf(path), data) is var copy && File.Exists(copy) ? copy : null;
}
