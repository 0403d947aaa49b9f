using Mesh.Memory.Words;

namespace Mesh.Memory.Subjects;

/// <summary>What a conversation is about. Where several things may be meant, it has them all: a missed memory is better than a wrong one.</summary>
/// <param name="Question">The last question, spelled out.</param>
/// <param name="Newest">The part that a short question has added. It may have changed the subject.</param>
internal sealed record Topic(Phrase[] Phrases, string? Question = null, Topic? Newest = null)
{
    public static readonly Topic None = new([]);

    private const int MaxPhrases = 6, MaxPhraseLength = 100, MaxQuestionLength = 200;

    public string Subject => string.Join(", ", Phrases.Select(phrase => phrase.Text));

    public Term[] Words { get; } = [.. Phrases.SelectMany(phrase => phrase.Words)];

    /// <summary>The topic after a user's message and its answer.</summary>
    public Topic After(Utterance message, Utterance answer)
    {
        if (message.Content.Length == 0)
            return this;
        var (dependence, text) = FollowUp.Resolve(message, this);
        var own = Array.ConvertAll(MainPhrases(message), phrase => WithoutVerb(phrase, message, answer));
        var introduces = message.Has(WordUse.Introduction) || (!message.IsQuestion && own[0].IsNoun);
        Phrase[] phrases = dependence switch
        {
            _ when Phrases.Length == 0 => own,
            Dependence.None => own,
            _ when FollowUp.PronounOf(message, this) is not null && !(introduces && own[0].IsNoun) => Phrases,
            Dependence.Possible when introduces => own,
            Dependence.Certain when message.Tokens.Count == message.Content.Length + 1 && message.HasName => own,
            _ => [.. Phrases.Take(MaxPhrases / 2), .. own],
        };
        var newest = phrases == Phrases ? Newest : phrases == own ? null : new(Bounded(own));
        return new(Bounded(phrases), message.IsQuestion && text.Length <= MaxQuestionLength ? text : null, newest);
    }

    /// <summary>The topic for a pronoun that follows this answer. It may mean what the answer has named, as after "Which editor do you like?".</summary>
    public Topic AfterAnswer(Utterance answer, Term pronoun)
    {
        Phrase[] nouns = [.. answer.Phrases().Where(phrase => phrase.IsNoun || (answer.Tokens.Count == 1 && char.IsUpper(answer.Text[0])))];
        if (Phrases.Length == 0)
            return new(Bounded(nouns), Question);
        if (Question is not null && Language.CanMeanPerson(pronoun.Key)
            && nouns is [{ Start: 0, Words: [_, { IsName: true } surname, ..] words }, ..]
            && words[0].Start == 0 && !Words.Any(surname.IsLike) && new Utterance(answer.Text[..words.Skip(1).TakeWhile(word => word.IsName).Last().End]) is var name)
            return new([.. name.Phrases()], Question);
        var isOpen = Question is not null && !Phrases.Any(phrase => phrase.IsNoun || Utterance.SizeOf(phrase.Words) > 1);
        return isOpen && !answer.Has(WordUse.Pronoun) ? new(Bounded([.. Phrases, .. nouns.Where(noun => !noun.Words.Any(word => Words.Any(word.IsLike))).Take(1)]), Question) : this;
    }

    /// <summary>
    /// Cuts "stop" from "Where does the night bus stop at noon?". It shows as a verb where it follows a name or the known subject, or the answer has another ending.
    /// </summary>
    private Phrase WithoutVerb(Phrase phrase, Utterance message, Utterance answer)
    {
        if (!message.IsQuestion || phrase.Words is not [.., var before, var last] || !message.Text[last.Start..last.End].All(char.IsLower))
            return phrase;
        var isInflected = answer.Has(last) && !answer.Tokens.Exists(token => token.Key == last.Key);
        var isVerb = last == message.Tokens[^1] ? isInflected && answer.Tokens is [{ Use: WordUse.Pronoun }, var second, ..] && second.IsLike(last)
            : isInflected || (before.IsName && phrase.Start == phrase.Words[0].Start) || (Words is [.., var known] && known.IsLike(before));
        return isVerb ? phrase with { Text = message.Text[phrase.Start..before.End], Words = phrase.Words[..^1] } : phrase;
    }

    /// <summary>A single word beside a noun is mostly a verb.</summary>
    private static Phrase[] MainPhrases(Utterance message)
    {
        Phrase[] all = [.. message.Phrases()];
        return Array.FindAll(all, phrase => phrase.IsNoun || phrase.Words.Length > 1 || !MayBeVerb(phrase)) is [_, ..] main ? main : all;

        // It stands directly before an article, or between a question word and the rest.
        bool MayBeVerb(Phrase phrase) => message.Tokens.IndexOf(phrase.Words[0]) is var at && !phrase.Text.Any(char.IsDigit) && at + 1 < message.Tokens.Count
            && (message.Tokens[at + 1].Use is WordUse.Article or WordUse.Introduction || (at == 1 && message.IsQuestion && all.Any(other => other.IsNoun)));
    }

    private static Phrase[] Bounded(Phrase[] phrases) => [.. phrases.DistinctBy(phrase => phrase.Text).Take(MaxPhrases).Select(phrase =>
        phrase.Words.TakeWhile(word => word.End - phrase.Start <= MaxPhraseLength).ToArray() is [.., var last] words
            ? phrase with { Text = phrase.Text[..(last.End - phrase.Start)], Words = words } : phrase)];
}
