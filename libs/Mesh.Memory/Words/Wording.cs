namespace Mesh.Memory.Words;

/// <summary>A text as words and letter groups.</summary>
internal sealed class Wording
{
    /// <summary>A longer question matches only itself.</summary>
    private const int MaxWords = 96;

    private const int GroupLength = 3, MaxGroups = 512;

    public Wording(string text)
    {
        var tokens = Tokens.Of(text);
        (Text, Language) = (text, Language.Of(tokens));
        Words = Read(tokens);
        Plain = tokens.Count == 0 ? text : string.Join(' ', tokens.Select(token => token.Text));
    }

    public string Text { get; }

    /// <summary>The text without case and punctuation.</summary>
    public string Plain { get; }

    public Language Language { get; }

    /// <summary>Without fillers.</summary>
    public Word[] Words { get; }

    public bool IsComparable => Words.Length is > 0 and <= MaxWords;

    /// <summary>The hashes of the letter groups of its content words, each once.</summary>
    public long[] Groups => field ??= IsComparable ? [.. Enumerable.Range(0, Words.Length).SelectMany(GroupsAt).Distinct().Take(MaxGroups)] : [];

    /// <summary>FNV-1a, which is the same in every process.</summary>
    public static long Hash(ReadOnlySpan<char> text)
    {
        var hash = 0xCBF29CE484222325;
        foreach (var letter in text)
            hash = (hash ^ letter) * 0x100000001B3;
        return (long)hash;
    }

    public bool Has(Word word) => Array.Exists(Words, word.IsFormOf);

    public IEnumerable<Word> Of(WordKind kind) => Words.Where(word => word.Kind == kind);

    private IEnumerable<long> GroupsAt(int at)
    {
        if (Words[at] is not { IsContent: true } word)
            yield break;
        var padded = $" {word.Text} ";
        yield return Hash(padded);
        // A group that a word repeats counts again.
        for (var i = 0; i + GroupLength <= padded.Length; i++)
            yield return Hash(padded.AsSpan(i, GroupLength)) + i - padded.AsSpan().IndexOf(padded.AsSpan(i, GroupLength));
        if (word.IsUnspaced && at > 0 && Words[at - 1] is { IsContent: true, IsUnspaced: true } before)
            yield return Hash(before.Text + word.Text);
    }

    private Word[] Read(List<Token> tokens)
    {
        var words = new List<Word>(tokens.Count);
        // In a headline, capitals mark no names.
        var hasNames = tokens.Count < 4 || tokens.Skip(1).Any(token => !token.IsCapital && char.IsLetter(token.Text[0]));
        for (var at = 0; at < tokens.Count; at++)
        {
            var (text, isCapital) = (tokens[at].Text, hasNames && tokens[at].IsCapital);
            // "Plan A" and "the IT desk" have no stop word.
            if (Language.Find(tokens, at) is var (word, length) && (!isCapital || text is "i" or { Length: > 2 } || word.Kind == WordKind.Negation))
                at += length - 1;
            else if (text is "/" or "&" && at > 0 && tokens[at - 1].Text is [_, _, ..] before && before.All(char.IsLetter))
                word = new(text, WordKind.Common);
            else
                word = new(text, text.Any(char.IsDigit) || !(char.IsLetter(text[0]) || text[0] == '\'') ? WordKind.Number
                    : isCapital && (!Language.CapitalizesNouns || text.Length == 1 || !MayBeNoun(at)) ? WordKind.Name : WordKind.Content);
            var isInTitle = tokens[at].IsQuoted || (isCapital && at > 0 && tokens[at - 1].IsCapital);
            words.Add(word with { FollowsFiller = words is [.., { Kind: WordKind.Filler }], IsInTitle = isInTitle });
        }
        // In "Translate hello into French", it is no greeting.
        var (first, last) = (words.FindIndex(word => word.IsContent), words.FindLastIndex(word => word.IsContent));
        return [.. words.Where((word, at) => word.Kind != WordKind.Filler || (at > first && at < last && word.Meaning == Word.Greeting))
            .Select(word => word.Kind == WordKind.Filler ? new(word.Text, WordKind.Content) : word)];

        // A noun mostly follows an article or an adjective, and a name a preposition or the verb.
        bool MayBeNoun(int at) => at == 0 || !(words[^1] is { Kind: WordKind.Name or WordKind.Tense or WordKind.Direction } or { Text: "in" } || words is [{ Kind: WordKind.Asks }, _]);
    }
}
