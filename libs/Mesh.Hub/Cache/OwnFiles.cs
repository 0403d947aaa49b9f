using System.Security.Cryptography;
using System.Text;

namespace Mesh.Hub.Cache;

/// <summary>Marks the files of a repository that the mesh put there (format 45). Other programs use the same cache.</summary>
internal sealed class OwnFiles(string repositoryFolder)
{
    public bool Has(Snapshot snapshot, string file) => File.Exists(MarkOf(snapshot, file));

    public void Add(Snapshot snapshot, string file)
    {
        try
        {
            var mark = MarkOf(snapshot, file);
            Directory.CreateDirectory(Path.GetDirectoryName(mark)!);
            File.WriteAllBytes(mark, []);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Without its mark, the file is deleted only by `mesh models remove`.
        }
    }

    public void Remove(Snapshot snapshot, string file)
    {
        if (Has(snapshot, file))
            File.Delete(MarkOf(snapshot, file));
    }

    private string MarkOf(Snapshot snapshot, string file) => Path.Combine(
        repositoryFolder, ".mesh", $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{snapshot.Commit}/{file}")), 0, 8)}.own");
}
