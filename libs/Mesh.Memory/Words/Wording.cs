using static Mesh.Memory.Words.WordClass;

namespace Mesh.Memory.Words;

/// <summary>A text's words, what it asks for, and what it asks about.</summary>
internal sealed class Wording
{
    private readonly HashSet<string> _keys;

    public Wording(string text)
    {
        (Words, Plain, IsEnglish) = WordReader.Read(Text = text);
        _keys = [.. Words.Where(word => word.Class >= Light).Select(word => word.Key)];
        Strong = [.. Enumerable.Range(0, Words.Length).Where(at => Words[at].IsStrong)];
        var question = Array.FindIndex(Words, word => word.Class == Question);
        Asks = question < 0 ? Asks.Anything : AsksAt(question);
        Focus = question < 0 ? -1 : question + 1;
        AsksForPosition = question >= 0 && Asks == Asks.Anything && (this[question - 1].Text is "in" or "on" or "at" || Words[^1].Text is "in" or "on" or "at");
        Subjects = IsEnglish ? SubjectsAfter(question) : Strong;
    }

    public string Text { get; }

    public Word[] Words { get; }

    public bool IsEnglish { get; }

    public bool HasQuestionWord => Focus >= 0;

    public Asks Asks { get; }

    /// <summary>The place of the word after the question word, or -1.</summary>
    public int Focus { get; }

    /// <summary>As "On which shelf", which can be "where".</summary>
    public bool AsksForPosition { get; }

    /// <summary>The places of the words that carry meaning.</summary>
    public int[] Strong { get; }

    /// <summary>The places of the words that say which thing is meant: "oak" in "How heavy is the oak table?". Outside English, any word may.</summary>
    public int[] Subjects { get; }

    /// <summary>The same for texts that differ only in case and punctuation.</summary>
    public string Plain { get; }

    /// <summary>An empty filler outside the text.</summary>
    public Word this[int at] => (uint)at < Words.Length ? Words[at] : new("", "", Filler);

    public bool Has(Word word) => _keys.Contains(word.Key);

    /// <summary>As "company" in "at our company", which goes without saying.</summary>
    public bool IsSetting(int at) =>
        at > Strong[0] && this[at - 1].Text is "our" or "your" && this[at - 2].Text is "in" or "at" && !this[at + 1].IsStrong && this[at] is { IsName: false, Class: Content };

    /// <summary>The place of the word before this one, without articles and possessives.</summary>
    public int Before(int at) => this[at - 1].Class is Article or Possessive ? at - 2 : at - 1;

    private Asks AsksAt(int at) => (this[at].Asks, this[at + 1]) switch
    {
        (Asks.Anything, var next) => next.Asks,
        (Asks.Manner, { IsStrong: true } next) => next.Asks,
        (Asks.Amount, var next) when next.Asks.HasFlag(Asks.Duration) || next.Text == "seconds" => Asks.Amount | Asks.Duration | Asks.Frequency | Asks.Time,
        // "How much leave" can be "how long", but "how much is it" cannot.
        (Asks.Amount, { IsStrong: true }) when IsEnglish => Asks.Amount | Asks.Duration,
        var (asks, _) => asks,
    };

    /// <summary>Names, numbers, and the first word of each noun phrase that does not say what is asked for.</summary>
    private int[] SubjectsAfter(int question)
    {
        var verb = Array.FindIndex(Words, question + 1, word => word.Class is Auxiliary or Article or Possessive);
        var start = question < 0 ? (this[1].IsStrong ? 0 : 1) : verb < 0 ? question + 2 : verb;
        var (named, firsts) = (Strong.Where(IsNamed).ToList(), new List<int>());
        for (var at = 0; at < Words.Length; at++)
        {
            if (!this[at].IsStrong || (at > question && at < start) || (at == 0 && question == 1) || IsVerb(at) || IsSetting(at))
                continue;
            var first = at;
            while (this[at + 1].IsStrong || this[at + 1].Text == "number")
                at++;
            var isAskedFor = at < Strong[^1] && this[at + 1].Class == Preposition && !IsSetting(Strong[^1]) && Before(first) <= Math.Max(start, 0)
                && (question < 0 || (Before(first) == question + 1 && this[start].Text is "is" or "are" or "was" && Asks is Asks.Anything or Asks.Person or Asks.Duration));
            if (first < at && (this[first].Key is "maximum" or "minimum" or "default" || (first + 1 < at && this[first].Text is "nightly" or "daily" or "weekly")))
                first++;
            if (!isAskedFor && !IsNamed(first) && !(first < at && IsNamed(first + 1)) && (first < at || this[first] is { IsProperty: false, Asks: Asks.Anything }))
                firsts.Add(first);
        }
        return named.Count + firsts.Count == 0 ? Strong : [.. named, .. firsts];

        bool IsNamed(int at) => this[at].IsName || this[at].Class == Literal;
        bool IsVerb(int at) => this[at - 1].Text is "i" or "we" or "you" or "they" or "it" or "be"
            || (this[at - 1].Text == "to" && this[at + 1].Class is Article or Possessive)
            || (this[at - 1].Class is Light or Auxiliary && !this[at + 1].IsStrong && this[at].Text.EndsWith("ed", StringComparison.Ordinal));
    }
}
