namespace Mesh.Learning.Questions;

/// <summary>
/// Embeds a question by hashing its words (the hashing trick, Weinberger et al. 2009). It takes no model, so no answer waits for it, and every member has the same
/// space whatever its experts are. Stored lessons hold what this makes: a change of it is a new format.
/// </summary>
public static class QuestionReader
{
    /// <summary>Of a longer text the beginning and the end are read, half of this each.</summary>
    public const int MostCharacters = 4096;

    private const string Operators = "+-*/=<>^%&|\\{}[]()_#$@~`;";

    public static Question Read(ReadOnlySpan<char> text, bool hasTools)
    {
        if (text.Length > MostCharacters)
            text = string.Concat(text[..(MostCharacters / 2)], text[^(MostCharacters / 2)..]);
        Span<float> sums = stackalloc float[Question.Size];
        var (words, numbers, symbols, letters, foreign) = (0, 0, 0, 0, 0);
        for (int at = 0, end; at < text.Length; at = end)
        {
            end = EndOfWord(text, at);
            if (char.IsWhiteSpace(text[at]))
                continue;
            var isNumber = char.IsDigit(text[at]);
            var hash = Hash(isNumber ? "0" : text[at..end]);
            sums[(int)(hash % Question.Size)] += hash >> 63 == 0 ? 1 : -1;
            (words, numbers, symbols) = (words + 1, numbers + (isNumber ? 1 : 0), symbols + (Operators.Contains(text[at]) ? 1 : 0));
            foreach (var letter in text[at..end])
                if (char.IsLetter(letter))
                    (letters, foreign) = (letters + 1, foreign + (char.IsAscii(letter) ? 0 : 1));
        }
        // A word that is repeated must not drown the others.
        foreach (ref var sum in sums)
            sum = MathF.CopySign(MathF.Sqrt(Math.Abs(sum)), sum);
        var length = MathF.Log(1 + text.Length) / MathF.Log(1 + MostCharacters);
        return new(Question.Pack(sums), length, Share(foreign, letters), Share(numbers, words), Share(symbols, words), hasTools);
    }

    /// <summary>A word is a run of letters or of digits, or one other character. Scripts without spaces have a word in every character.</summary>
    private static int EndOfWord(ReadOnlySpan<char> text, int at)
    {
        var end = at + 1;
        while (end < text.Length && (char.IsDigit(text[at]) ? char.IsDigit(text[end]) : IsSpelled(text[at]) && IsSpelled(text[end])))
            end++;
        return end;
    }

    private static bool IsSpelled(char letter) => char.IsLetter(letter) && letter < '\u2E80';

    /// <summary>FNV-1a, then mixed: the same in every process, unlike a string's hash.</summary>
    private static ulong Hash(ReadOnlySpan<char> word)
    {
        var hash = 14695981039346656037;
        foreach (var letter in word)
            hash = (hash ^ char.ToLowerInvariant(letter)) * 1099511628211;
        return Features.Mix(hash);
    }

    private static float Share(int part, int all) => all == 0 ? 0 : (float)part / all;
}
