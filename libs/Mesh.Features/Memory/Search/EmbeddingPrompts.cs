using System.Text.RegularExpressions;

namespace Mesh.Features.Memory.Search;

/// <summary>What embedding models were trained to read before each of two texts that are compared. GGUF files do not say it.</summary>
public static partial class EmbeddingPrompts
{
    public const string Gemma = "task: sentence similarity | query: ";

    /// <param name="names">The model's names and its architecture, with spaces between.</param>
    public static string Of(string names) => Family().Match(names).Value.ToLowerInvariant() switch
    {
        "embeddinggemma" or "gemma-embedding" => Gemma,
        "nomic" => "clustering: ",
        "e5" => "query: ",
        _ => "",
    };

    [GeneratedRegex(@"embeddinggemma|gemma-embedding|nomic(?=.embed.text)|\be5(?=.(small|base|large))", RegexOptions.IgnoreCase)]
    private static partial Regex Family();
}
