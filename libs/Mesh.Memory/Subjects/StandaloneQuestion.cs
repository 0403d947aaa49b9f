namespace Mesh.Memory.Subjects;

/// <summary>A text to search for.</summary>
/// <param name="Accepts">Whether a memory that it finds, given by its question, is about the right subject.</param>
public sealed record SubjectQuery(string Text, Func<string, bool> Accepts);

/// <summary>A user's message without its <see cref="Envelope"/>, and with the subject that it takes from the turns before it.</summary>
public sealed class StandaloneQuestion
{
    /// <summary>So many earlier turns are read.</summary>
    public const int MaxTurns = 32;

    /// <summary>Characters. A longer message is no follow-up, and only its ends are read for a subject.</summary>
    private const int MaxLength = 400;

    private const int MaxCompared = 64;

    private readonly string _bare;
    private readonly string? _label;
    private readonly Topic _topic = Topic.None;
    private readonly Dependence _dependence;

    /// <param name="earlier">What the user and the assistant said, oldest first.</param>
    public StandaloneQuestion(string message, IEnumerable<(bool IsUser, string Text)> earlier)
    {
        Typed = Envelope.Remove(message) is [_, ..] typed ? typed : message.Trim();
        (_label, _bare) = Envelope.SplitLabel(Typed);
        Text = _bare;
        if (_bare.Length > MaxLength)
            return;
        var (asked, turns, hasSenders) = (new Utterance(_bare), earlier.TakeLast(MaxTurns).ToArray(), false);
        foreach (var (i, (isUser, text)) in turns.Index())
            if (isUser && Envelope.Remove(text) is [_, ..] said)
            {
                var (label, rest) = Envelope.SplitLabel(said);
                hasSenders |= label is not null;
                _topic = _topic.After(Read(_label is null ? said : rest), AnswerAt(i + 1));
            }
        if (_label is not null && !hasSenders)
            _topic = Topic.None;
        else if (FollowUp.PronounOf(asked, _topic) is { } pronoun)
            _topic = _topic.AfterAnswer(AnswerAt(turns.Length - 1), pronoun);
        (_dependence, Text) = FollowUp.Resolve(asked, _topic);
        // In "Redis: Who is the owner?", the label may be all that names the subject.
        if (_label is not null && !hasSenders && _dependence != Dependence.None)
            Text = FollowUp.Resolve(asked, _topic = new([.. new Utterance(_label).Phrases()])).Text;

        Utterance AnswerAt(int at) => Read(turns.ElementAtOrDefault(at) is (false, { } answer) ? answer : "");
    }

    /// <summary>What the person wrote.</summary>
    public string Typed { get; }

    /// <summary>The question as it stands alone.</summary>
    public string Text { get; }

    /// <summary>The question of a new memory.</summary>
    /// <param name="used">The question of the memory that the corrected answer had. The new one must replace it.</param>
    public string ToStore(string correction, string? used = null)
    {
        if (_dependence == Dependence.None)
            return _label is not null && (used == Typed || correction.Contains(_label, StringComparison.OrdinalIgnoreCase)) ? Typed : Text;
        return used is not null && IsSame(FollowUp.Split(used)?.Question ?? used) ? used : Text;
    }

    /// <summary>What to search for, until one query finds a memory.</summary>
    /// <param name="stored">The questions of the caller's memories. They are read only for a short question outside any conversation.</param>
    public IEnumerable<SubjectQuery> Queries(Func<IEnumerable<string>> stored)
    {
        if (_label is not null)
            yield return new(Typed, found => found.Contains(_label, StringComparison.OrdinalIgnoreCase) && (_dependence == Dependence.None || found == Typed));
        if (_dependence == Dependence.None)
        {
            yield return new(Text, found => FollowUp.Split(found) is not var (_, subject) || Read(subject).Content.All(Read(Text).Has));
            yield break;
        }
        var asked = new Utterance(_bare);
        var maySuffice = asked.HasName || Utterance.SizeOf(asked.Content) > FollowUp.MaxShort;
        if (Text != _bare)
        {
            yield return new(Text, found => found == Text || HasSubject(asked, found, _topic, Text));
            if (_topic.Newest is { } newest && FollowUp.Resolve(asked, newest).Text is var narrow && narrow != _bare)
                yield return new(narrow, found => HasSubject(asked, found, newest, narrow) && Read(found).Content.All(Read(narrow).Has));
            if (_dependence == Dependence.Possible || maySuffice)
                yield return new(_bare, found => AddsNoSubject(asked, found));
            yield break;
        }
        yield return new(_bare, found => found == _bare || (_dependence == Dependence.Certain && !maySuffice ? AddsNoSubject(asked, found)
            : FollowUp.Split(found) is not var (_, subject) || Read(subject).Content.Any(asked.Has)));
        // It may have been complete when it was corrected in a conversation. Here no other subject contradicts it.
        if (_dependence == Dependence.Possible && asked.Content.Length > 0 && SubjectsOf(asked, stored()) is [var only])
            yield return new(FollowUp.Append(_bare, only), found => FollowUp.Split(found) is var (question, _) && HasSameContent(asked, Read(question)));
    }

    /// <summary>The subjects that were appended to the same question. A cheap test of letters comes first, because all memories pass by.</summary>
    private static string[] SubjectsOf(Utterance asked, IEnumerable<string> stored) => [.. stored.Select(FollowUp.Split).OfType<(string Question, string Subject)>()
        .Where(one => asked.Content.All(word => one.Question.AsSpan().Contains(word.Key.AsSpan(0, Math.Min(4, word.Key.Length)), StringComparison.OrdinalIgnoreCase)))
        .Take(MaxCompared).Where(one => HasSameContent(asked, Read(one.Question))).Select(one => one.Subject).Distinct()];

    private static bool HasSameContent(Utterance one, Utterance other) => one.Content.All(other.Has) && other.Content.All(one.Has);

    private static Utterance Read(string text) => new(text.Length <= MaxLength ? text : $"{text[..(MaxLength / 2)]}\n{text[^(MaxLength / 2)..]}");

    /// <summary>Two follow-ups share most of their words, so the search alone may overlook that their subjects differ.</summary>
    private static bool HasSubject(Utterance asked, string found, Topic topic, string query)
    {
        var (memory, subject) = (Read(found), topic.Phrases);
        // What was appended must not find a memory by itself.
        if (FollowUp.Split(query) is not null && (asked.Content.Length == 0 || !asked.Content.All(memory.Has)))
            return false;
        return subject.All(phrase => phrase.Words.All(memory.Has))
            || (subject.All(phrase => 2 * phrase.Words.Count(memory.Has) > phrase.Words.Length || phrase.Words.Any(word => word.IsName && memory.Has(word)))
                && memory.Content.All(Read(query).Has));
    }

    /// <summary>The memory says no more than the question, or it only completes a noun that a rewording has shortened.</summary>
    private static bool AddsNoSubject(Utterance asked, string found) => FollowUp.Split(found) is null && Read(found) is var memory
        && (memory.Content.Length <= asked.Content.Length || (memory.Phrases(joins: false).LastOrDefault(phrase => phrase.IsNoun) is { } noun
            && !memory.HasName && asked.Has(noun.Words[0]) && memory.Content.All(word => asked.Has(word) || noun.Words.Contains(word))
            && !asked.Tokens.All(memory.Has)));

    private bool IsSame(string question) => Read(question).Tokens.Select(token => token.Key).SequenceEqual(Read(_bare).Tokens.Select(token => token.Key));
}
