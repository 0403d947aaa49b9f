using System.Text;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;

namespace Mesh.Accounts.Keys;

/// <summary>
/// Responses and ratings from before data format 21 have only the name of their key.
/// They belong to the key that had this name when the router first started with that format, so the keys of that start are noted once.
/// </summary>
public static class FirstKeys
{
    /// <param name="present">Noted if there is no note yet. Where none can be written, they count until the router stops.</param>
    /// <returns>The <see cref="Caller.Id"/> of each.</returns>
    public static HashSet<string> ReadOrNote(string file, IEnumerable<ApiKey> present)
    {
        string[] ids = [.. present.Select(key => key.UserId)];
        return [.. BestEffort.Try(() =>
        {
            if (!File.Exists(file))
                DurableFile.Write(file, Encoding.UTF8.GetBytes(string.Concat(ids.Select(id => id + "\n"))));
            return File.ReadAllLines(file);
        }) ?? ids];
    }
}
