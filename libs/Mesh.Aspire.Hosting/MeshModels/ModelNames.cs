using System.Text.RegularExpressions;

namespace Aspire.Hosting.MeshModels;

/// <summary>Checks the names of models, and makes names of resources from them.</summary>
internal static partial class ModelNames
{
    private const int MaxResourceName = 64;

    /// <exception cref="ArgumentException">It is blank, or could not stand in a connection string or a list of models.</exception>
    public static void Check(string model)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(model);
        if (model.AsSpan().ContainsAny(";,\"{}") || model.Any(char.IsControl) || model != model.Trim())
            throw new ArgumentException($"The model '{model}' cannot have ; , \" {{ }} or a control character, or a space at an end.", nameof(model));
    }

    /// <summary><c>llm-qwen3-5-4b</c> for <c>qwen3.5:4b</c> in <c>llm</c>. A name that is taken gets a number.</summary>
    public static string ResourceNameOf(string mesh, string model, ICollection<IResource> taken)
    {
        var own = model[(model.LastIndexOfAny(['/', '\\']) + 1)..].ToLowerInvariant().Replace(".gguf", "", StringComparison.Ordinal);
        var stem = Separators().Replace($"{mesh}-{own}", "-");
        return Enumerable.Range(1, taken.Count + 1).Select(number => number == 1 ? "" : $"-{number}")
            .Select(ending => stem[..Math.Min(stem.Length, MaxResourceName - ending.Length)].TrimEnd('-') + ending)
            .First(name => !taken.Any(resource => resource.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
    }

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex Separators();
}
