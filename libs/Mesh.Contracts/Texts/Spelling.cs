namespace Mesh.Contracts.Texts;

/// <summary>Finds what a mistyped name stands for.</summary>
public static class Spelling
{
    /// <summary>The known name that differs least from a word, in at most a third of its letters; null if there is none.</summary>
    public static string? Nearest(IEnumerable<string> known, string word)
    {
        var (name, distance) = known.Select(n => (n, Distance(n, word))).Append(("", int.MaxValue)).MinBy(n => n.Item2);
        return distance <= Math.Max(1, word.TrimStart('-').Length / 3) ? name : null;
    }

    /// <summary>A question to append to a refusal, or nothing.</summary>
    public static string Hint(IEnumerable<string> known, string word) => Nearest(known, word) is { } name ? $" Did you mean '{name}'?" : "";

    /// <summary>How many letters have to be typed, left out or changed (Levenshtein).</summary>
    private static int Distance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0]++;
            for (var j = 1; j <= b.Length; j++)
                (diagonal, row[j]) = (row[j], Math.Min(diagonal + (a[i - 1] == b[j - 1] ? 0 : 1), 1 + Math.Min(row[j], row[j - 1])));
        }
        return row[^1];
    }
}
