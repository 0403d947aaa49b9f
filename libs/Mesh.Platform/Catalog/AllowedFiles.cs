using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Files outside the model roots that the owner of a data folder has named to <c>mesh run</c> or <c>mesh pull</c>. Workers may load these too.
/// Each expert has a list of its own in the data folder, so no request to the API can allow a file.
/// </summary>
public sealed class AllowedFiles(string data)
{
    private readonly string _folder = Path.Combine(data, "allowed-files");

    public void Allow(ExpertSpec spec) => DurableFile.Write(
        Path.Combine(_folder, NameOf(spec.Id)), Encoding.UTF8.GetBytes(string.Join('\0', FileStamp.FilesOf(spec))));

    public void Forget(ExpertId id) => DurableFile.Delete(Path.Combine(_folder, NameOf(id)));

    /// <param name="path">As it was named. Like a file of <c>Mesh:Models</c>, it may be a link.</param>
    public bool Has(string path) => Directory.Exists(_folder) && Directory.EnumerateFiles(_folder, "*.paths").Any(list => Read(list).Contains(path));

    private static string NameOf(ExpertId id) => $"{id}.paths";

    private static string[] Read(string list)
    {
        try
        {
            return File.ReadAllText(list).Split('\0');
        }
        catch (FileNotFoundException)
        {
            return []; // its expert was just removed
        }
    }
}
