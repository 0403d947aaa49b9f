namespace Mesh.Memory.Words;

/// <summary>The kinds of answer that a word can ask for.</summary>
[Flags]
internal enum Asks
{
    Anything = 0,
    Person = 1,
    Place = 2,
    Time = 4,
    Duration = 8,
    Frequency = 16,
    Amount = 32,
    Reason = 64,
    Manner = 128,
}

internal enum WordClass
{
    /// <summary>Politeness, which changes no question.</summary>
    Filler,
    Article,
    Auxiliary,
    Pronoun,
    Possessive,
    Preposition,
    Question,
    Negation,

    /// <summary>It says little by itself, as "get" does.</summary>
    Light,
    Content,

    /// <summary>A number, a code or an operator. It has no other wording.</summary>
    Literal,
}

/// <param name="Text">In lower case.</param>
/// <param name="Key">The same for all its forms and its known synonyms.</param>
internal readonly record struct Word(string Text, string Key, WordClass Class, Asks Asks = Asks.Anything)
{
    /// <summary>It has a capital letter within a sentence.</summary>
    public bool IsName { get; init; }

    /// <summary>It names a property that many things have, such as a price or a colour.</summary>
    public bool IsProperty { get; init; }

    public bool IsStrong => Class >= WordClass.Content;
}
