using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>A model in the folder of another program.</summary>
/// <param name="Names">What it is called there: its name, then shorter or other forms of it.</param>
/// <param name="Weights">Equal for models that are one expert.</param>
internal sealed record StoredModel(IReadOnlyList<string> Names, string Path, IReadOnlyList<AdapterSpec> Adapters, string Weights)
{
    /// <summary>Why it cannot be served, as the end of a sentence; null: it can.</summary>
    public string? Fault { get; private init; }

    /// <summary>Null outside of Ollama's folder.</summary>
    public ModelTag? Tag { get; init; }

    /// <summary>Null unless the program says which file it is.</summary>
    public string? Projector { get; init; }

    public static StoredModel Unusable(IReadOnlyList<string> names, string fault) => new(names, "", [], "") { Fault = fault };
}

/// <summary>The models that another program has downloaded. Its folders are only read.</summary>
/// <param name="variable">Of the environment.</param>
internal abstract class ModelStore(Func<string, string?> variable)
{
    /// <summary>The program's name.</summary>
    public abstract string Title { get; }

    /// <summary>What to do where no model was found.</summary>
    public abstract string Advice { get; }

    public string Home => variable(OperatingSystem.IsWindows() ? "USERPROFILE" : "HOME") is { Length: > 0 } home
        ? home
        : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    /// <summary>Where the models may be, whether those folders exist or not.</summary>
    /// <param name="named">The folder that the user named; null: the program's own.</param>
    public abstract IReadOnlyList<string> Folders(string? named);

    /// <summary>In an order that depends on their names alone.</summary>
    /// <exception cref="CatalogException">The folder is too large to search.</exception>
    public abstract IEnumerable<StoredModel> Read(string folder);

    /// <summary>No shell expands a <c>~</c> in a setting, or after a prefix.</summary>
    public string WithHome(string path) => path is "~" or ['~', '/' or '\\', ..] ? Home + path[1..] : path;

    /// <summary>The text of a file; null where it is missing, empty, too large or cannot be read.</summary>
    protected static string? TextOf(string path, int most = TextFile.MostBytes)
    {
        try
        {
            // A pipe has no length, and opening it would wait.
            return new FileInfo(Links.RealPath(path)) is { Exists: true, Length: > 0 } ? TextFile.Read(path, most) : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Null where the file is missing or has not this form.</summary>
    protected static T? JsonOf<T>(string path, int most = TextFile.MostBytes) where T : class
    {
        try
        {
            return TextOf(path, most) is { } text ? JsonSerializer.Deserialize<T>(text, JsonSerializerOptions.Web) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
