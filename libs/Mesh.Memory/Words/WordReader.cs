using System.Text.RegularExpressions;

namespace Mesh.Memory.Words;

/// <summary>Cuts a text into words and classifies them.</summary>
internal static partial class WordReader
{
    private const int MaxUnspaced = 4;

    /// <returns>Its words without fillers, and all its tokens as one text.</returns>
    public static (Word[] Words, string Plain, bool IsEnglish) Read(string text)
    {
        var (tokens, capitals) = Cut(Phrases().Replace(text.Replace('’', '\''), Plain));
        var (language, words) = (Language.Of(tokens), new List<Word>(tokens.Count));
        // In a headline, capitals mark no names.
        var hasNames = capitals.Count < 3 || capitals.Count < tokens.Count - 2;
        for (var i = 0; i < tokens.Count; i++)
        {
            var (token, isName) = (tokens[i], hasNames && capitals.Contains(i));
            if (i + 1 < tokens.Count && language.TryGet($"{token}_{tokens[i + 1]}", out var word))
                i++;
            // "Plan A" and "the IT desk" have no article and no pronoun.
            else if (!language.TryGet(token, out word) || (isName && word.Class is not (WordClass.Question or WordClass.Negation) && token is not ("i" or "sie" or "the")))
                word = Classify(token, isName);
            // In "the help desk", a light word names the thing.
            if (word.IsStrong && words is [.., { Class: WordClass.Article or WordClass.Possessive }, { Class: WordClass.Light } light] && !Thesaurus.IsVague(light))
                words[^1] = light with { Class = WordClass.Content };
            // In "Translate hello into French", it is no greeting.
            if (word.Class == WordClass.Filler && words.Count > 0 && token is "hi" or "hello" or "thanks" or "thank" or "sorry" && i < tokens.Count - 2)
                word = Classify(token, isName);
            if (word.Class != WordClass.Filler)
                words.Add(word);
        }
        return ([.. words], tokens.Count == 0 ? text : string.Join(' ', tokens), language == Language.English && words.Exists(word => word.Class < WordClass.Light));
    }

    private static Word Classify(string token, bool isName) =>
        !char.IsLetter(token[0]) || token.Any(char.IsDigit) ? new(token, token, WordClass.Literal)
        : token[0] is >= 'ぁ' and <= 'ゟ' ? new(token, token, WordClass.Light)
        : isName ? Thesaurus.Of(token) with { Class = WordClass.Content, IsName = true }
        : Thesaurus.Of(token);

    private static (List<string> Tokens, HashSet<int> Capitals) Cut(string text)
    {
        var (tokens, capitals, end) = (new List<string>(), new HashSet<int>(), 0);
        foreach (var match in Tokens().EnumerateMatches(text))
        {
            if (match.Index < end)
                continue;
            if (end > 0 && char.IsUpper(text[match.Index]) && !text.AsSpan(end..match.Index).ContainsAny(".?!:\n"))
                capitals.Add(tokens.Count);
            end = match.Index + match.Length;
            for (var length = 2; text[match.Index] >= 'ぁ' && length <= MaxUnspaced && match.Index + length <= text.Length; length++)
                if (Language.Unspaced.TryGet(text.Substring(match.Index, length), out _))
                    end = match.Index + length;
            // The options -r and -R differ.
            tokens.Add(text[match.Index] == '-' ? text[match.Index..end] : text[match.Index..end].ToLowerInvariant());
        }
        return (tokens, capitals);
    }

    private static string Plain(Match phrase) => phrase.Value.ToLowerInvariant() switch
    {
        "cannot" or "can't" => "can not",
        "won't" => "will not",
        "n't" => " not",
        "'s" => " is",
        "'re" => " are",
        "'m" => " am",
        "'ve" => " have",
        "'ll" => " will",
        "'d" => " would",
        "in charge" => "head",
        "plus" => "+",
        "minus" => "-",
        "times" or "x" or "×" => "*",
        "divided by" => "/",
        _ => "",
    };

    [GeneratedRegex("""
        \b(cannot|can't|won't|in\ charge)\b | n't\b | '(re|m|ve|ll|d)\b | (?<=\b(what|who|where|when|how|it|that|there))'s\b
        | (?<=\d\ )(plus|minus|times|x|×|divided\ by)(?=\ \d) | \b(can|could|would|do)\ you\ (please\ )?(tell\ me|remind\ me|know|remember)\b
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Phrases();

    /// <summary>A Chinese character or a hiragana, a run of katakana, a word or a number, or a symbol.</summary>
    [GeneratedRegex("""
        [\u3041-\u309F\u3400-\u9FFF] | [\u30A1-\u30FF]+ | ([\p{L}\p{M}\p{N}-[\u3041-\u9FFF]] | (?<=\d)[.,:](?=\d))+
        | [\p{S}\p{Cs}\#%/@&{\[\\-[`]] | (?<!\*)\*(?!\*) | (?<=\d\ ?)\*\*(?=\ ?\d) | (?<![\p{L}\p{N}])-+\p{L}+ | (?<!\p{L})-(?=\ ?[\d(]) | \((?=\d) | (?<=\d)\) | !(?==) | (?<=\d)!
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Tokens();
}
