using System.Globalization;

namespace Mesh.Memory.Words;

/// <summary>The stop words of a language, which a few memories cannot show to be common. In a language without a list, every word counts.</summary>
internal sealed class Language
{
    private const string Person = "Person";

    private static readonly Language[] All = [.. BuiltInText.SectionsOf("stop-words").Select(section => new Language(section.Name, section.Lines))];

    /// <summary>By their first token, the longest first.</summary>
    private readonly ILookup<string, (string[] Tokens, Word Word)> _phrases;
    private readonly ILookup<string, (string[] Tokens, WordUse Use)> _uses;
    private readonly string[] _persons;
    private readonly bool _hasPronouns;

    private Language(string name, string[] lines)
    {
        CapitalizesNouns = name == "de";
        OmitsSubjects = name is "es" or "it" or "pt" or "pl" or "zh" or "ja";
        _phrases = (
            from line in lines
            let parts = line.Split(' ', 2)
            where parts[0] != Person && !Enum.IsDefined(typeof(WordUse), parts[0])
            let kind = Enum.Parse<WordKind>(parts[0])
            from meaning in parts[1].Split(", ").Index()
            from phrase in meaning.Item.Split(' ')
            let tokens = phrase[0] == '\'' ? [phrase] : Tokens.Of(phrase).Select(token => token.Text).ToArray()
            orderby tokens.Length descending
            select (tokens, new Word(kind == WordKind.Number ? (meaning.Index + 2).ToString(CultureInfo.InvariantCulture) : phrase, kind, meaning.Index))
        ).ToLookup(phrase => phrase.tokens[0]);
        _uses = (
            from line in lines
            let parts = line.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries)
            let asks = parts[0] is nameof(WordKind.What) or nameof(WordKind.Asks)
            from phrase in parts.Skip(1)
            where asks ? !phrase.Contains('_') : Enum.IsDefined(typeof(WordUse), parts[0])
            let tokens = Tokens.WordsOf(phrase).Select(token => token.Text).ToArray()
            orderby tokens.Length descending, asks
            select (tokens, asks ? WordUse.Other : Enum.Parse<WordUse>(parts[0]))
        ).ToLookup(phrase => phrase.tokens[0]);
        _persons = [.. lines.Select(line => line.Split(' ')).Where(parts => parts[0] == Person).SelectMany(parts => parts[1..])];
        _hasPronouns = lines.Any(line => line.StartsWith(nameof(WordUse.Pronoun), StringComparison.Ordinal));
    }

    /// <summary>A capital letter does not make a name.</summary>
    public bool CapitalizesNouns { get; }

    /// <summary>A follow-up needs no pronoun.</summary>
    public bool OmitsSubjects { get; }

    /// <summary>The one that knows most of these tokens. A word between capitals may be part of a foreign title, and counts less.</summary>
    public static Language Of(List<Token> tokens) => All.MaxBy(language => Enumerable.Range(0, tokens.Count)
        .Sum(at => tokens[at].IsCapital || language.Find(tokens, at) is null ? 0 : at == 0 ? 4 : tokens[at - 1].IsCapital && tokens[at].Text[0] < 128 ? 1 : 2))!;

    /// <summary>The one that knows the use of most of these words, among those whose follow-ups can be read.</summary>
    public static Language ByUses(List<Token> words) => All.Where(language => language._hasPronouns)
        .MaxBy(language => Enumerable.Range(0, words.Count).Sum(at => language.FindUse(words, at)?.Length ?? 0))!;

    /// <summary>In any language.</summary>
    public static bool CanMeanPerson(string pronoun) => All.Any(language => language._persons.Contains(pronoun));

    /// <summary>The stop word that begins at this token, and its number of tokens.</summary>
    public (Word Word, int Length)? Find(List<Token> tokens, int at) => Find(_phrases, tokens, at);

    /// <param name="words">From <see cref="Tokens.WordsOf"/>.</param>
    public (WordUse Use, int Length)? FindUse(List<Token> words, int at) => Find(_uses, words, at);

    private static (T, int)? Find<T>(ILookup<string, (string[], T)> phrases, List<Token> tokens, int at)
    {
        foreach (var (phrase, value) in phrases[tokens[at].Text])
            if (phrase.Length == 1 || tokens.Skip(at).Take(phrase.Length).Select(token => token.Text).SequenceEqual(phrase))
                return (value, phrase.Length);
        return null;
    }
}
