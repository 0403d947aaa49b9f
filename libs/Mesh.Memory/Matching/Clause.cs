using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>One reading of an English question as a verb, who does it, and to whom. Only the grammar's own words show that.</summary>
/// <param name="Verb">Also a noun or an adjective that relates two people, as in "the manager of" and "responsible for".</param>
internal sealed record Clause(Word Verb, Clause.Form Shape, Word[] Doers, Word[] Targets)
{
    private const int MaxAskedNouns = 2;

    private static readonly string[] Be = ["is", "'s", "are", "'re", "am", "'m", "was", "were", "be", "been", "being"];
    private static readonly string[] Have = ["has", "have", "had"];
    private static readonly string[] Do = ["do", "does", "did", "will", "would", "can", "could", "shall", "should", "may", "might", "must"];
    private static readonly string[][] People =
        [["i", "me", "my"], ["we", "us", "our"], ["you", "your"], ["he", "him", "his"], ["she", "her"], ["they", "them", "their"]];

    internal enum Form
    {
        /// <summary>"Who manages Ann?", "Who is Ann's manager?"</summary>
        AsksDoer,

        /// <summary>"Who does Ann manage?", "Whose manager is Ann?"</summary>
        AsksTarget,

        /// <summary>"Does Ann manage Bob?"</summary>
        NamesBoth,
        Passive,
    }

    /// <summary>Whether two questions give somebody opposite roles. Null: their grammar does not show it.</summary>
    public static bool? AreReversed(Wording known, Wording asked)
    {
        var pairs = (
            from one in Of(known.Words)
            from other in Of(asked.Words)
            where one.Shape == Form.Passive || other.Shape == Form.Passive
                || (one.Shape != other.Shape && one.Shape != Form.NamesBoth && other.Shape != Form.NamesBoth)
            // An irregular verb keeps little more than its first letter: "teach", "taught".
            where one.Verb.IsFormOf(other.Verb) || (one.Verb.Text[0] == other.Verb.Text[0] && !asked.Has(one.Verb) && !known.Has(other.Verb))
            select (one, other)).ToList();
        if (pairs.Exists(pair => pair.one.Reverses(pair.other) || pair.other.Reverses(pair.one)))
            return true;
        return pairs.Exists(pair => (pair.one.Shape == Form.Passive) != (pair.other.Shape == Form.Passive)
            && (Share(pair.one.Doers, pair.other.Doers) || Share(pair.one.Targets, pair.other.Targets))) ? false : null;
    }

    private bool Reverses(Clause other) =>
        Doers.Any(word => Share([word], other.Targets) && !Share([word], other.Doers) && !Share([word], Targets));

    private static bool Share(Word[] one, Word[] other) =>
        one.Any(word => other.Any(second => word.IsFormOf(second) || People.Any(forms => forms.Contains(word.Text) && forms.Contains(second.Text))));

    /// <summary>Any word may be the verb. A wrong guess finds no counterpart in the other question.</summary>
    private static IEnumerable<Clause> Of(Word[] words) =>
        words.Index().Where(one => one.Item.Kind == WordKind.Content)
            .Select(one => Read(words[..one.Index], one.Item, words[(one.Index + 1)..])).OfType<Clause>();

    private static Clause? Read(Word[] before, Word verb, Word[] after)
    {
        var asks = Array.FindIndex(before, word => word.Kind == WordKind.What || Roles.IsWho(word));
        var helper = Array.FindIndex(before, asks + 1, IsHelper);
        Word[] helpers = [.. before.Skip(asks + 1).Where(IsHelper)];
        Word[] subject = helper < 0 ? [] : [.. before[helper..].Where(word => !IsHelper(word))];
        // The question's own noun, as in "which team".
        var nouns = before[(asks + 1)..(helper < 0 ? before.Length : helper)];
        var isWho = asks >= 0 && Roles.IsWho(before[asks]);
        var hasBe = (helpers is [var lead, ..] && Be.Contains(lead.Text)) || helpers.Any(word => word.Text is "be" or "been");
        var next = after is [var link, ..] && IsPreposition(link) ? link.Text : null;
        var following = PhraseAt(after.SkipWhile(IsPreposition));
        var isAskedBy = asks > 0 && before[asks - 1].Text == "by";
        if (hasBe && (isAskedBy || next == "by" || (next is not null && after is [_, { Text: "by" }, ..])))
            return new(verb, Form.Passive, isAskedBy ? nouns : PhraseAt(after.SkipWhile(word => word.Text != "by").Skip(1)),
                PhraseAt(subject is [] ? nouns : subject));
        // Who works with Ann is also who Ann works with.
        if (next == "with" || (asks > 0 && before[asks - 1].Text == "with") || nouns.Length > MaxAskedNouns || !nouns.All(word => word.IsContent))
            return null;
        if (asks >= 0 && before[asks].Text == "whose")
            return helper < 0 && nouns is [] && after is [var copula, .. var rest] && Be.Contains(copula.Text)
                ? new(verb, Form.AsksTarget, PhraseAt(rest), []) : null;
        var isVerb = hasBe ? verb.Text.EndsWith("ing", StringComparison.Ordinal)
            : helpers is not [var only] || !Have.Contains(only.Text) || IsParticiple(verb);
        // "Married to" and "related to" hold both ways, and an employee is the one who is employed.
        var isRelation = hasBe && isWho && !IsParticiple(verb) && !verb.Text.TrimEnd('s').EndsWith("ee", StringComparison.Ordinal);
        if (subject is [])
            return asks >= 0 && (!isWho || nouns is []) && !after.Any(word => word.Text != "'s" && IsHelper(word))
                && (isVerb || (isRelation && next is not null)) ? new(verb, Form.AsksDoer, [], following) : null;
        if (before[^1] is { Text: "'s" } or { Kind: WordKind.Owner } or { Text: "our" or "their" })
            return isRelation && after is [] ? new(verb, Form.AsksDoer, [], PhraseAt(subject)) : null;
        if (!subject.All(word => IsParty(word) || word.Text == "of")
            || !(isVerb || (isRelation && (asks > 0 || (next is not null && following is [])))))
            return null;
        return new(verb, asks >= 0 ? Form.AsksTarget : Form.NamesBoth, subject, asks >= 0 ? [] : following);
    }

    private static bool IsHelper(Word word) => !word.IsContent && (Be.Contains(word.Text) || Have.Contains(word.Text) || Do.Contains(word.Text));

    private static bool IsPreposition(Word word) => word.Kind is WordKind.Common or WordKind.Direction && !IsParty(word);

    private static bool IsParticiple(Word word) => word.Text.EndsWith("ed", StringComparison.Ordinal);

    private static bool IsParty(Word word) => word.IsContent || People.Any(forms => forms.Contains(word.Text));

    private static Word[] PhraseAt(IEnumerable<Word> words) => [.. words.TakeWhile(IsParty)];
}
