using System.Text.RegularExpressions;
using Mesh.Platform.Catalog;

namespace Router.Api.Admin;

/// <summary>Where a model comes from, for people. No folder of this machine is told: whoever may ask for answers may ask for this too.</summary>
internal static partial class ModelSource
{
    /// <returns><c>hf:OWNER/REPO/FILE</c> for a file in the cache of the hub's models, else the name of the file.</returns>
    public static string Of(string path)
    {
        if (ModelName.Is(path))
            return path;
        return Cached().Match(path) is { Success: true } file
            ? $"{ModelName.Hub}{file.Groups["owner"]}/{file.Groups["name"]}/{file.Groups["file"].Value.Replace('\\', '/')}"
            : path[(path.LastIndexOfAny(['/', '\\']) + 1)..];
    }

    [GeneratedRegex(@"[/\\]models--(?<owner>[^/\\]+?)--(?<name>[^/\\]+)[/\\]snapshots[/\\][^/\\]+[/\\](?<file>.+)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Cached();
}
