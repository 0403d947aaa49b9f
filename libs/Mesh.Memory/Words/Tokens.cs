using System.Text.RegularExpressions;

namespace Mesh.Memory.Words;

/// <param name="IsCapital">It has a capital letter that no start of a sentence explains.</param>
internal readonly record struct Token(string Text, int Start, int End, bool IsCapital, bool IsQuoted);

/// <summary>Cuts a text of any script into tokens.</summary>
internal static partial class Tokens
{
    public static List<Token> Of(string text)
    {
        text = new(Array.ConvertAll(text.ToCharArray(), Fold));
        var (tokens, end, quotes) = (new List<Token>(), 0, 0);
        foreach (var match in Pattern().EnumerateMatches(text))
        {
            var token = text.Substring(match.Index, match.Length);
            var isFirst = end == 0 || text.AsSpan(end..match.Index).ContainsAny(".?!:\n¿");
            quotes += text.AsSpan(end..match.Index).Count('"');
            end = match.Index + match.Length;
            var isCapital = token.Skip(isFirst ? 1 : 0).Any(char.IsUpper);
            // The options -r and -R differ.
            tokens.Add(new(token[0] == '-' ? token : token.ToLowerInvariant(), match.Index, end, isCapital, quotes % 2 == 1));
        }
        return tokens;
    }

    /// <summary>The tokens without symbols, dashes and apostrophes. "C++", "C#" and a run of Thai or Lao are one word each.</summary>
    public static List<Token> WordsOf(string text)
    {
        var words = new List<Token>();
        foreach (var token in Of(text))
            if (words is [.., var last] && last.End == token.Start && token.Text[0] is '+' or '#' or (>= '\u0E00' and <= '\u0EFF'))
                words[^1] = last with { Text = last.Text + token.Text, End = token.End };
            else if (token.Text.TrimStart('-', '\'') is [var first, ..] bare && (char.IsLetter(first) || char.IsNumber(first)))
                words.Add(token with { Text = bare.ToLowerInvariant(), Start = token.End - bare.Length });
        return words;
    }

    /// <summary>Quotes, full-width forms and the digits of all scripts become ASCII.</summary>
    private static char Fold(char letter) => letter switch
    {
        '’' => '\'',
        '“' or '”' or '„' or '«' or '»' or '《' or '》' or '「' or '」' => '"',
        '×' => '*',
        >= '！' and <= '～' => (char)(letter - '！' + '!'),
        _ => char.IsDigit(letter) ? (char)('0' + char.GetNumericValue(letter)) : letter,
    };

    /// <summary>A character of a script without spaces, a run of katakana, a word or a number, a short form after an apostrophe, or a symbol.</summary>
    [GeneratedRegex("""
        [\u0E00-\u0EFF\u3041-\u309F\u3400-\u9FFF]\p{M}* | [\u30A1-\u30FF]+ | ([\p{L}\p{M}\p{N}-[\u0E00-\u0EFF\u3041-\u9FFF]] | (?<=\d)[.,:](?=\d))+ | (?<=\w)'\p{L}{1,2}\b
        | [\p{S}\p{Cs}\#%/@&{\[\\-[`]] | (?<!\*)\*(?!\*) | (?<=\d\ ?)\*\*(?=\ ?\d) | (?<![\p{L}\p{N}-])-+\p{L}+ | (?<!\p{L})-(?=\ ?[\d(]) | \((?=\d) | (?<=\d)\) | !(?==) | (?<=\d)!
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Pattern();
}
