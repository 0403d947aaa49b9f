using Mesh.Memory.Words;

namespace Mesh.Memory.Subjects;

/// <summary>How a message depends on the turns before it.</summary>
internal enum Dependence
{
    None,

    /// <summary>Words cannot tell "Who is the owner?", which lacks its subject, from "Who is the janitor?".</summary>
    Possible,
    Certain,
}

/// <summary>Tells whether a message is a follow-up, and writes the subject into it.</summary>
internal static class FollowUp
{
    /// <summary>Content words. A message with more says what it is about, unless it has a pronoun.</summary>
    public const int MaxShort = 2, MaxInUnknownLanguage = 6;

    private const string Marks = "?？؟.。!！ ";

    /// <returns>With the text that stands alone, as far as the topic is known.</returns>
    public static (Dependence Dependence, string Text) Resolve(Utterance message, Topic topic)
    {
        if (topic.Words.Length > 0 && topic.Words.All(message.Has))
            return (Dependence.None, message.Text);
        if (PronounOf(message, topic) is { } pronoun)
        {
            // In "Is it safe to drink tap water?", the subject follows.
            return Utterance.SizeOf(message.Content.Where(word => word.Start >= pronoun.End)) > MaxShort && !pronoun.IsUnspaced
                ? (Dependence.Possible, Append(message.Text, topic.Subject))
                : (Dependence.Certain, topic.Subject is "" ? message.Text : message.Text[..pronoun.Start] + topic.Subject + message.Text[pronoun.End..]);
        }
        if (message.Content.Length == 0)
            return (Dependence.Possible, Append(message.Text, topic.Question ?? topic.Subject));
        if (FragmentOf(message) is { } fragment)
        {
            return Exchange(message, fragment, topic) is { } whole ? (Dependence.None, whole)
                : (Dependence.Certain, Append(message.Text, message.Tokens[1].Use == WordUse.Article ? topic.Subject : topic.Question ?? topic.Subject));
        }
        return IsShort(message, topic) ? (Dependence.Possible, Append(message.Text, topic.Subject)) : (Dependence.None, message.Text);
    }

    /// <summary>
    /// Writes "Who is the owner ‹the blue van›?". People hardly type these marks. It stays one sentence, because the search reads sentences singly too.
    /// </summary>
    public static string Append(string question, string subject) => subject is "" ? question
        : question.Insert(question.AsSpan().TrimEnd(Marks).Length, $" ‹{string.Concat(subject.Where(c => !"‹›?？¿".Contains(c))).Trim()}›");

    /// <summary>The reverse of <see cref="Append"/>.</summary>
    public static (string Question, string Subject)? Split(string text) =>
        text.AsSpan().TrimEnd(Marks) is [.., '›'] body && body.LastIndexOf(" ‹") is > 0 and var start
            ? (text[..start] + text[body.Length..], text[(start + 2)..(body.Length - 1)])
            : null;

    /// <summary>The word that stands for the subject. Null also if an earlier clause of the message names that.</summary>
    public static Term? PronounOf(Utterance message, Topic topic)
    {
        var (tokens, found) = (message.Tokens, default(Term?));
        var noun = message.Phrases().FirstOrDefault(phrase => phrase.IsNoun);
        foreach (var (i, token) in tokens.Index().Where(one => one.Item.Use is WordUse.Pronoun or WordUse.Demonstrative or WordUse.Article))
        {
            // French repeats a subject behind the verb, with a hyphen.
            if (noun?.Start < token.Start && (message.HasPause(noun.Start, token.Start) || message.Text[token.Start - 1] == '-'))
                break;
            // "Where does the guard keep his keys?" has its subject, and "What is the length of his shift?" has not.
            if (noun is { Words.Length: > 1 } && token.Use == WordUse.Pronoun && i > 0 && i + 1 < tokens.Count && tokens[i + 1].IsContent
                && tokens[i - 1] == noun.Words[^1] && !message.Language.CapitalizesNouns && (noun.Words[0].IsName || noun.Words.Length > 2))
                break;
            if (found is { } earlier && !message.HasPause(earlier.End, token.Start))
                continue;
            var isLast = i == tokens.Count - 1;
            Term[] repeated = [.. tokens.Skip(i + 1).TakeWhile(word => topic.Words.Any(word.IsLike))];
            if (token.Use == WordUse.Pronoun || (isLast && token.Use == WordUse.Article))
                found = token;
            else if (token.Use == WordUse.Demonstrative && repeated is [.., var last])
                found = token with { End = last.End };
            else if (token.Use == WordUse.Demonstrative && (isLast || !tokens[i + 1].IsContent) && Utterance.SizeOf(message.Content) <= MaxShort)
                found = token;
        }
        // The pronoun of "I like it. Where is the station?" is no part of the question.
        return found is { } one && message.Text.AsSpan(one.End).IndexOfAny(".!。！") is >= 0 and var end
            && message.Content.Any(word => message.HasPause(one.End + end, word.Start)) && message.Text[^1] is '?' or '？' ? null : found;
    }

    /// <summary>The new part of "And in winter?".</summary>
    public static Phrase? FragmentOf(Utterance message) =>
        message.Tokens is [{ Use: WordUse.Continuation }, ..] && message.Tokens.Count(token => token.Use == WordUse.Other) <= 1
        && message.Phrases().ToArray() is [var only] && Utterance.SizeOf(only.Words) <= MaxShort ? only : null;

    /// <summary>The last question, with the fragment in the place of its only name, or of the noun that ends in the same word.</summary>
    private static string? Exchange(Utterance message, Phrase fragment, Topic topic)
    {
        if (topic.Question is not { } question)
            return null;
        var before = new Utterance(question);
        // "And on Linux?" adds a condition, unless the question has an "on" already.
        var lead = message.Tokens.Skip(1).Where(token => token.End <= fragment.Start).Select(token => token.Key).LastOrDefault();
        var isName = fragment.Words.All(word => word.IsName);
        var places = before.Phrases(joins: false)
            .Select(phrase => (phrase.Start, Words: Array.FindAll(phrase.Words, word => isName ? word.IsName : fragment.Words.Length > 1 && word.IsLike(fragment.Words[^1]))))
            .Where(place => place.Words.Length > 0 && (lead is null || before.Tokens.FindLast(token => token.End <= place.Start).Key == lead));
        return places.ToArray() is [var (start, words)] ? question[..(isName ? words[0].Start : start)] + fragment.Text + question[words[^1].End..] : null;
    }

    private static bool IsShort(Utterance message, Topic topic)
    {
        var size = Utterance.SizeOf(message.Content);
        var mayLackSubject = message.Has(WordUse.Demonstrative) || topic.Words.Any(message.Has) || message.Phrases().ToArray() is [{ IsNoun: true }]
            || (message.Language.OmitsSubjects && !message.Has(WordUse.Article));
        var isUnknown = 3 * (message.Tokens.Count - message.Content.Length) < size;
        return !message.HasName && size <= (isUnknown ? MaxInUnknownLanguage : mayLackSubject ? MaxShort + 1 : MaxShort);
    }
}
