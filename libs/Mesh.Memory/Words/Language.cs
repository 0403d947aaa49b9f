using System.Globalization;

namespace Mesh.Memory.Words;

/// <summary>The stop words of a language, which a few memories cannot show to be common. In a language without a list, every word counts.</summary>
internal sealed class Language
{
    private static readonly Language[] All = [.. BuiltInText.SectionsOf("stop-words").Select(section => new Language(section.Name, section.Lines))];

    /// <summary>By their first token, the longest first.</summary>
    private readonly ILookup<string, (string[] Tokens, Word Word)> _phrases;

    private Language(string name, string[] lines)
    {
        CapitalizesNouns = name == "de";
        _phrases = (
            from line in lines
            let parts = line.Split(' ', 2)
            let kind = Enum.Parse<WordKind>(parts[0])
            from meaning in parts[1].Split(", ").Index()
            from phrase in meaning.Item.Split(' ')
            let tokens = phrase[0] == '\'' ? [phrase] : Tokens.Of(phrase).Select(token => token.Text).ToArray()
            orderby tokens.Length descending
            select (tokens, new Word(kind == WordKind.Number ? (meaning.Index + 2).ToString(CultureInfo.InvariantCulture) : phrase, kind, meaning.Index))
        ).ToLookup(phrase => phrase.tokens[0]);
    }

    public bool CapitalizesNouns { get; }

    /// <summary>The one that knows most of these tokens. A word between capitals may be part of a foreign title, and counts less.</summary>
    public static Language Of(List<Token> tokens) => All.MaxBy(language => Enumerable.Range(0, tokens.Count)
        .Sum(at => tokens[at].IsCapital || language.Find(tokens, at) is null ? 0 : at == 0 ? 4 : tokens[at - 1].IsCapital && tokens[at].Text[0] < 128 ? 1 : 2))!;

    /// <summary>The stop word that begins at this token, and its number of tokens.</summary>
    public (Word Word, int Length)? Find(List<Token> tokens, int at)
    {
        foreach (var (phrase, word) in _phrases[tokens[at].Text])
            if (phrase.Length == 1 || tokens.Skip(at).Take(phrase.Length).Select(token => token.Text).SequenceEqual(phrase))
                return (word, phrase.Length);
        return null;
    }
}
