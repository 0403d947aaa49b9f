namespace Mesh.Memory.Words;

/// <summary>Cuts common endings. It is the same for all languages, because a short question does not always show its own.</summary>
internal static class Stems
{
    private const string RussianEndings = "аеиоуыэюяйь", KoreanParticles = "은는이가을를의에";

    private static readonly (string Ending, int MinStem)[] Endings = [("ing", 3), ("ed", 3), ("ion", 5), ("er", 3), ("al", 5)];

    public static string Singular(string word) => word switch
    {
        [_, _, .., 'i', 'e', 's'] => word[..^3] + "y",
        [_, _, .., not ('s' or 'u'), 's'] => word[..^1],
        _ => word,
    };

    public static string Of(string word)
    {
        if (word.Length > 1 && KoreanParticles.Contains(word[^1]))
            return word[..^1];
        if (word is "used" or "using")
            return "use";
        var stem = Singular(word).AsSpan();
        foreach (var (ending, minStem) in Endings)
            if (stem.Length - ending.Length >= minStem && stem.EndsWith(ending))
                stem = stem[..^ending.Length];
        while (stem.Length > 3 && (stem[^1] is 'e' or 'i' or 'y' || stem[^1] == stem[^2] || RussianEndings.Contains(stem[^1])))
            stem = stem[..^1];
        return stem.Length == word.Length ? word : stem.ToString();
    }
}
