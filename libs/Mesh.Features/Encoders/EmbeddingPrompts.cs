using System.Text.RegularExpressions;

namespace Mesh.Features.Encoders;

/// <summary>What embedding models were trained to read before each of two texts that are compared. GGUF files do not say it.</summary>
public static partial class EmbeddingPrompts
{
    public const string Gemma = "task: sentence similarity | query: ";

    private const string Nomic = "clustering: ", E5 = "query: ";

    /// <param name="names">The model's names and its architecture, with spaces between.</param>
    public static string Of(string names) => Family().Match(names).Value.ToLowerInvariant() switch
    {
        "embeddinggemma" or "gemma-embedding" => Gemma,
        "nomic" => Nomic,
        "e5" => E5,
        _ => "",
    };

    /// <summary>The same for a search, where a question and the passage that answers it are not alike.</summary>
    /// <param name="prompt">As <see cref="Of"/> gives it.</param>
    public static (string Question, string Passage) ForSearch(string prompt) => prompt switch
    {
        Gemma => ("task: search result | query: ", "title: none | text: "),
        Nomic => ("search_query: ", "search_document: "),
        E5 => (E5, "passage: "),
        _ => ("", ""),
    };

    [GeneratedRegex(@"embeddinggemma|gemma-embedding|nomic(?=.embed.text)|\be5(?=.(small|base|large))", RegexOptions.IgnoreCase)]
    private static partial Regex Family();
}
