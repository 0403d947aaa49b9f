namespace Mesh.Features.Status;

public static class WordSearch
{
    /// <summary>Whether each word is part of one of the texts, in any case.</summary>
    public static bool Matches(string[] words, IEnumerable<string?> texts) =>
        Array.TrueForAll(words, word => texts.Any(text => text?.Contains(word, StringComparison.OrdinalIgnoreCase) == true));
}
