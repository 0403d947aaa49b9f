using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Features.Status;

/// <summary>Where a model comes from, for people. No folder of this machine is told: whoever may ask for answers may ask for this too.</summary>
public static partial class ModelOrigin
{
    /// <returns><c>hf:OWNER/REPO/FILE</c> for a file in the cache of the hub's models, <c>ollama:NAME</c> for one of Ollama's, else the name of the file.</returns>
    /// <param name="name">Of the expert.</param>
    public static string Of(string path, string name)
    {
        // The place of a server's key, and a model's name there, may be paths too.
        if (new ModelSource(path) is { ServerModel: { } model } source)
            return $"{Of(source.Server.ModelPath, name)}#{ServerNames.Shown(model)}";
        if (ServerAddress.Is(path))
            return ServerAddress.OrNull(path) is { } server ? $"{server with { KeyVariable = null, KeyFile = null }}" : ModelSource.ServerPrefix;
        if (Blob().IsMatch(path))
            return ModelName.Ollama + name;
        if (ModelName.Is(path))
            return path;
        return Cached().Match(path) is { Success: true } file
            ? $"{ModelName.Hub}{file.Groups["owner"]}/{file.Groups["name"]}/{file.Groups["file"].Value.Replace('\\', '/')}"
            : path[(path.LastIndexOfAny(['/', '\\']) + 1)..];
    }

    /// <summary>A model whose header has no name is called after its file, and Ollama's files are called after their hashes.</summary>
    public static ModelCard Named(ModelCard card, string name) => Blob().IsMatch(card.Name) ? card with { Name = name } : card;

    /// <summary>A worker's message with only the last name of each absolute path.</summary>
    public static string WithoutFolders(string message) => Folders().Replace(message, "");

    [GeneratedRegex(@"(?<=')([A-Za-z]:\\|/)[^']*[/\\]|(?<![\w:/.])([A-Za-z]:\\|/)[^\s']*[/\\]", RegexOptions.ExplicitCapture)]
    private static partial Regex Folders();

    [GeneratedRegex(@"(\A|[/\\])sha256-[0-9a-fA-F]{64}\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Blob();

    [GeneratedRegex(@"[/\\]models--(?<owner>[^/\\]+?)--(?<name>[^/\\]+)[/\\]snapshots[/\\][^/\\]+[/\\](?<file>.+)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Cached();
}
