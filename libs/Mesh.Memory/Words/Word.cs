namespace Mesh.Memory.Words;

/// <summary>The kinds before <see cref="Content"/> are those of stop-words.txt.</summary>
internal enum WordKind
{
    /// <summary>An article, a greeting or a polite phrase.</summary>
    Filler,
    Common,
    Negation,
    What,
    Asks,
    Tense,
    Owner,
    Direction,
    Time,
    Joins,
    Extreme,

    /// <summary>Also a symbol, or a word with a digit.</summary>
    Number,
    Content,
    Name,
}

/// <summary>A word, or one character of a script without spaces.</summary>
/// <param name="Text">In lower case.</param>
/// <param name="Meaning">Tells the stop words of one kind apart, in all languages.</param>
internal readonly record struct Word(string Text, WordKind Kind, int Meaning = 0)
{
    /// <summary>Values of <see cref="Meaning"/>.</summary>
    public const int Greeting = 1, Who = 0, When = 2, HowMuch = 3, How = 5, Present = 0, Today = 1;

    private const int MinMistyped = 6;

    public bool FollowsFiller { get; init; }

    /// <summary>It is quoted, or continues a run of capitalized words.</summary>
    public bool IsInTitle { get; init; }

    public bool IsContent => Kind >= WordKind.Number;

    public bool IsQuestion => Kind is WordKind.What or WordKind.Asks;

    public bool IsUnspaced => Text[0] is >= '\u0E00' and <= '\u0EFF' or >= '\u3041' and <= '\u9FFF';

    public bool IsLatin => Text[0] < '\u0250';

    /// <summary>The same word, or a stop word with the same meaning.</summary>
    public bool Is(Word other) => Text == other.Text || (Kind == other.Kind && !IsContent && Kind != WordKind.Common && Meaning == other.Meaning);

    public bool IsTypoOf(Word other) => Kind == WordKind.Content && other.Kind == WordKind.Content
        && (HasExchangedLetters(Text, other.Text) || LacksDoubleLetter(Text, other.Text) || LacksDoubleLetter(other.Text, Text));

    /// <summary>Also with a typo or another ending. A name in Latin letters may only gain an s, because Mario is not Maria.</summary>
    public bool IsFormOf(Word other)
    {
        if (Is(other) || IsTypoOf(other))
            return true;
        if (Kind < WordKind.Content || other.Kind < WordKind.Content)
            return false;
        var (shorter, longer) = Text.Length <= other.Text.Length ? (Text, other.Text) : (other.Text, Text);
        var stem = shorter.AsSpan().CommonPrefixLength(longer);
        return IsLatin && Kind == WordKind.Name && other.Kind == WordKind.Name
            ? stem == shorter.Length && longer.AsSpan(stem) is "s"
            : stem >= (Text[0] >= '가' ? 2 : 3) && shorter.Length - stem <= Math.Min(2, stem - (IsLatin ? 3 : 2)) && longer.Length - stem <= Math.Min(4, stem - 1);
    }

    private static bool HasExchangedLetters(ReadOnlySpan<char> one, ReadOnlySpan<char> other) =>
        one.Length >= MinMistyped && one.Length == other.Length && one.CommonPrefixLength(other) is > 0 and var at && at < one.Length - 1
        && one[at] == other[at + 1] && one[at + 1] == other[at] && one[(at + 2)..].SequenceEqual(other[(at + 2)..]);

    private static bool LacksDoubleLetter(ReadOnlySpan<char> right, ReadOnlySpan<char> typed) =>
        right.Length >= MinMistyped && right.CommonPrefixLength(typed) is > 0 and var at && at < typed.Length && right.Length == typed.Length + 1
        && right[at] == right[at - 1] && right[(at + 1)..].SequenceEqual(typed[at..]);
}
