using System.Text.RegularExpressions;
using Mesh.Memory.Words;

namespace Mesh.Memory.Subjects;

/// <summary>A word or an idiom, with its use in a message.</summary>
/// <param name="Key">The text of its first <see cref="Token"/>.</param>
internal readonly record struct Term(string Key, int Start, int End, WordUse Use = WordUse.Content, bool IsName = false)
{
    public bool IsContent => Use == WordUse.Content;

    public bool IsUnspaced => Key[0] is >= '\u3040' and <= '\u9fff';

    /// <summary>The same word, perhaps with another ending.</summary>
    public bool IsLike(Term other) => Key == other.Key || (!Key.Any(char.IsDigit) && !other.Key.Any(char.IsDigit)
        && Key.AsSpan().CommonPrefixLength(other.Key) >= Math.Max(4, Math.Max(Key.Length, other.Key.Length) - 2));
}

/// <summary>Content words in a row, with their article.</summary>
/// <param name="IsNoun">It has an article or a name.</param>
internal sealed record Phrase(string Text, int Start, Term[] Words, bool IsNoun);

/// <summary>A short text, split into stop words and content. Its language is the one that has most of its words.</summary>
internal sealed partial class Utterance
{
    public Utterance(string text)
    {
        Text = text;
        var words = Words.Tokens.WordsOf(text);
        Language = Language.ByUses(words);
        for (var i = 0; i < words.Count; i++)
        {
            var word = new Term(words[i].Text, words[i].Start, words[i].End);
            // "IT", "US" and the "A" of "plan A" are no stop words.
            var isCode = !StartsSentence(word) && word.Key is not ("i" or "ok") && TextOf(word).All(char.IsUpper) && text.Any(char.IsLower);
            Tokens.Add(!isCode && Language.FindUse(words, i) is var (use, length)
                ? word with { Use = use, End = words[i += length - 1].End } : word with { IsName = IsName(word) });
        }
        Content = [.. Tokens.Where(token => token.IsContent)];
    }

    public string Text { get; }

    public Language Language { get; }

    public List<Term> Tokens { get; } = [];

    public Term[] Content { get; }

    public bool IsQuestion => Text.AsSpan().ContainsAny('?', '？', '؟');

    public bool HasName => Content.Any(word => word.IsName);

    /// <summary>About the number of words.</summary>
    public static double SizeOf(IEnumerable<Term> words) =>
        words.Sum(word => !word.IsUnspaced ? 1 : word.Key[0] < '\u3100' ? 0.25 * word.Key.Length : 0.5);

    public bool Has(Term word) => Tokens.Exists(word.IsLike);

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

    /// <summary>An abbreviation such as "URL" is none.</summary>
    private bool IsName(Term word) => TextOf(word) is var text && text.Any(char.IsLower) && (text.Skip(1).Any(char.IsUpper) || (IsCapitalized(word)
        && (!Language.CapitalizesNouns || (Tokens is [.., { IsContent: true } before] && IsCapitalized(before)))));

    private bool IsCapitalized(Term word) => char.IsUpper(Text[word.Start]) && !StartsSentence(word);

    private bool StartsSentence(Term word) => Text.AsSpan(0, word.Start).TrimEnd(" ¿¡*") is [] or [.., '.' or '?' or '!' or ':' or '\n'];

    private string TextOf(Term word) => Text[word.Start..word.End];

    [GeneratedRegex(@"[.,:;?!]\s|[\n，。？！：；‹›]")]
    private static partial Regex Pause();
}
