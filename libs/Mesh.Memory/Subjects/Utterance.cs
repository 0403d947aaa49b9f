using System.Text.RegularExpressions;

namespace Mesh.Memory.Subjects;

/// <param name="Key">In lower case. In a script without spaces, each character of content is a token.</param>
internal readonly record struct Token(string Key, int Start, int End, WordUse Use = WordUse.Content, bool IsName = false)
{
    public bool IsContent => Use == WordUse.Content;

    public bool IsUnspaced => Key[0] is >= '\u3040' and <= '\u9fff';

    /// <summary>The same word, perhaps with another ending.</summary>
    public bool IsLike(Token other) => Key == other.Key || (!Key.Any(char.IsDigit) && !other.Key.Any(char.IsDigit)
        && Key.AsSpan().CommonPrefixLength(other.Key) >= Math.Max(4, Math.Max(Key.Length, other.Key.Length) - 2));
}

/// <summary>Content words in a row, with their article.</summary>
/// <param name="IsNoun">It has an article or a name.</param>
internal sealed record Phrase(string Text, int Start, Token[] Words, bool IsNoun);

/// <summary>A short text, split into stop words and content. Its language is the one that has most of its words.</summary>
internal sealed partial class Utterance
{
    private const int MaxIdiomTokens = 5;

    private static readonly HashSet<string> IdiomStarts = [.. StopWords.Languages.SelectMany(language => language.Uses.Keys)
        .Where(word => Word().Count(word) > 1).Select(word => Word().Match(word).Value)];

    public Utterance(string text)
    {
        Text = text;
        Token[] words = [.. Word().Matches(text).Select(word => new Token(word.Value.ToLowerInvariant(), word.Index, word.Index + word.Length))];
        var keys = words.Select((_, i) => KeysAt(words, i)).ToArray();
        Language = StopWords.Languages.MaxBy(language => keys.Sum(all => Array.FindLastIndex(all, language.Uses.ContainsKey) + 1))!;
        for (var i = 0; i < words.Length; i++)
        {
            var (word, more) = (words[i], Array.FindLastIndex(keys[i], Language.Uses.ContainsKey));
            // "IT", "US" and the "A" of "plan A" are no stop words.
            var isCode = !StartsSentence(word) && word.Key is not ("i" or "ok") && TextOf(word).All(char.IsUpper) && text.Any(char.IsLower);
            Tokens.Add(more < 0 || isCode ? word with { IsName = IsName(word) } : word with { Use = Language.Uses[keys[i][more]], End = words[i += more].End });
        }
        Content = [.. Tokens.Where(token => token.IsContent)];
    }

    public string Text { get; }

    public StopWords Language { get; }

    public List<Token> Tokens { get; } = [];

    public Token[] Content { get; }

    public bool IsQuestion => Text.AsSpan().ContainsAny('?', '？', '؟');

    public bool HasName => Content.Any(word => word.IsName);

    /// <summary>About the number of words.</summary>
    public static double SizeOf(IEnumerable<Token> words) => words.Sum(word => !word.IsUnspaced ? 1 : word.Key[0] < '\u3100' ? 0.25 : 0.5);

    public bool Has(Token word) => Tokens.Exists(word.IsLike);

    public bool Has(WordUse use) => Tokens.Exists(token => token.Use == use);

    /// <param name="joins">"The port of the service" is one phrase.</param>
    public IEnumerable<Phrase> Phrases(bool joins = true)
    {
        for (var first = 0; first < Tokens.Count; first++)
        {
            if (!Tokens[first].IsContent)
                continue;
            var last = first;
            for (var next = first + 1; next < Tokens.Count && !HasPause(Tokens[next - 1].End, Tokens[next].Start); next++)
                if (Tokens[next].IsContent)
                    last = next;
                else if (!joins || Tokens[last + 1].Use != WordUse.Link || Tokens[next].Use is not (WordUse.Link or WordUse.Article))
                    break;
            var hasArticle = first > 0 && Tokens[first - 1].Use == WordUse.Article;
            var (start, words) = (Tokens[hasArticle ? first - 1 : first].Start, Tokens[first..(last + 1)].FindAll(token => token.IsContent));
            yield return new(Text[start..Tokens[last].End], start, [.. words], hasArticle || words.Exists(word => word.IsName || IsCapitalized(word)));
            first = last;
        }
    }

    /// <summary>Whether a clause ends between two characters.</summary>
    public bool HasPause(int start, int end) => start < end && Pause().IsMatch(Text.AsSpan(start..end));

    /// <summary>The word, and the longer and longer idioms that may begin with it.</summary>
    private static string[] KeysAt(Token[] words, int at) => !IdiomStarts.Contains(words[at].Key) ? [words[at].Key]
        : [.. Enumerable.Range(1, Math.Min(MaxIdiomTokens, words.Length - at))
            .Select(count => string.Join(words[at].IsUnspaced ? "" : "_", words[at..(at + count)].Select(word => word.Key)))];

    /// <summary>An abbreviation such as "URL" is none.</summary>
    private bool IsName(Token word) => TextOf(word) is var text && text.Any(char.IsLower) && (text.Skip(1).Any(char.IsUpper) || (IsCapitalized(word)
        && (!Language.CapitalizesNouns || (Tokens is [.., { IsContent: true } before] && IsCapitalized(before)))));

    private bool IsCapitalized(Token word) => char.IsUpper(Text[word.Start]) && !StartsSentence(word);

    private bool StartsSentence(Token word) => Text.AsSpan(0, word.Start).TrimEnd(" ¿¡*") is [] or [.., '.' or '?' or '!' or ':' or '\n'];

    private string TextOf(Token word) => Text[word.Start..word.End];

    [GeneratedRegex(@"[\u3040-\u9fff]|[\p{L}\p{M}\p{N}-[\u3040-\u9fff]]+[+#]{0,2}")]
    private static partial Regex Word();

    [GeneratedRegex(@"[.,:;?!]\s|[\n，。？！：；‹›]")]
    private static partial Regex Pause();
}
