using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Tells a rewording of a memory's question from a question that only looks like it. No other memory has a say, so one memory is judged as well as many.</summary>
internal sealed class Comparison
{
    /// <summary>A longer question is found only by its own words in their order.</summary>
    public const int MaxWords = 64;

    private const int MaxNewWords = 3;

    private readonly Wording _known, _correction, _asked;

    /// <summary>The places of the words that only the known question has, and of those that only the asked one has.</summary>
    private readonly int[] _missing, _new;

    private Comparison(Wording known, Wording correction, Wording asked)
    {
        (_known, _correction, _asked) = (known, correction, asked);
        _missing = [.. known.Strong.Where(at => !asked.Has(known[at]) && !IsImplied(known, at, asked))];
        _new = [.. asked.Strong.Where(at => !known.Has(asked[at]) && !correction.Has(asked[at]) && !IsImplied(asked, at, known))];
    }

    /// <returns>The score is 1 for the same words in the same order.</returns>
    public static (Verdict Verdict, double Score) Of(Wording known, Wording correction, Wording asked)
    {
        if (known.Plain == asked.Plain)
            return (Verdict.Same, 1);
        if (known.Strong.Length is 0 or > MaxWords || asked.Strong.Length is 0 or > MaxWords || Conflicts.Between(known, asked))
            return (Verdict.Different, 0);
        var comparison = new Comparison(known, correction, asked);
        var unmatched = comparison._missing.Length + comparison._new.Length + 0.1 * asked.Strong.Count(at => !known.Words.Any(word => word.Text == asked[at].Text));
        return (comparison.Judge(), 0.99 * (1 - unmatched / (known.Strong.Length + asked.Strong.Length)));
    }

    /// <summary>The other question says it by its question word, as "when" says "date".</summary>
    public static bool IsImplied(Wording text, int at, Wording other) => (text[at].Asks & other.Asks) != 0 && !text.Subjects.Contains(at)
        && !(text[at].IsProperty && (other.Words.Any(word => word.IsProperty || word.Text == "how_many")));

    private Verdict Judge()
    {
        if (IsSubstitution() || HasOtherSubject() || HasOtherProperty() || CountsOtherThings() || AddsCondition())
            return Verdict.Different;
        var (news, isSameKind) = (_new.Count(at => !_asked.IsSetting(at)), IsSameKind());
        var isOtherKind = !isSameKind && ((_known.Asks | _asked.Asks).HasFlag(Asks.Reason) || (_asked.Asks == Asks.Person && (news > 0 || !_correction.Words.Any(IsNewName))));
        if (news > MaxNewWords || isOtherKind)
            return Verdict.Different;
        if (news == 0 && _missing.Length == 0)
            return isSameKind || _known.Asks == _asked.Asks || SharesWhatIsAsked() ? Verdict.Same : Verdict.Possible;
        // Models are calibrated in English only, so they may not accept new words of another language.
        if (!_known.IsEnglish)
            return news == 0 && _missing.Length * 2 <= _known.Strong.Length ? Verdict.Likely : Verdict.Different;
        var evidence = (SharesWhatIsAsked() ? 2 : 0) + (isSameKind ? 1 : 0);
        return evidence == 0 || news + _new.Count(_asked.Subjects.Contains) > evidence ? Verdict.Possible : Verdict.Likely;
    }

    private bool IsSameKind() => (_known.Asks & _asked.Asks) != 0
        || _known.Strong.Any(at => IsImplied(_known, at, _asked)) || _asked.Strong.Any(at => IsImplied(_asked, at, _known))
        || (_known.AsksForPosition && _asked.Asks == Asks.Place) || (_asked.AsksForPosition && _known.Asks == Asks.Place)
        || (_known[_known.Focus - 1].Text == "which" && _asked.Asks == Asks.Place && _known.Asks == Asks.Anything && !_known[_known.Focus].IsProperty)
        || (_known.Asks == Asks.Anything && AsksForNumber(_asked) && AnswersWithNumber());

    private static bool AsksForNumber(Wording text) => text[text.Focus - 1].Text is "how_much" or "how_long" || text[text.Focus].Text == "number";

    private bool IsNewName(Word word) => (word.IsName || (word.Class == WordClass.Content && word == _correction[0])) && !_known.Has(word);

    private bool AnswersWithNumber() => _correction.Words.Any(word => char.IsDigit(word.Text[0]) && !_known.Has(word));

    /// <summary>As "in winter" does.</summary>
    private bool AddsCondition() => _new.Any(at => _asked.Subjects.Contains(at) && _asked[_asked.Before(at)].Text is "in" or "on" or "at" or "for" or "of" or "during" or "if");

    private bool CountsOtherThings() => (_known.Asks & _asked.Asks).HasFlag(Asks.Amount) && _known[_known.Focus - 1] == _asked[_asked.Focus - 1]
        && _missing.Contains(_known.Focus) && _new.Contains(_asked.Focus);

    /// <summary>They share a word beyond the name of the subject.</summary>
    private bool SharesWhatIsAsked() => _asked.Strong.Any(at => (_known.Has(_asked[at]) || _correction.Has(_asked[at])) && !IsOfSubject(at))
        || (_new.Length == 0 && _known.Subjects.Count(at => _asked.Has(_known[at]) && !(_known.IsEnglish && _known[at - 1].IsName)) > 1);

    private bool IsOfSubject(int at) => !_asked[at].IsProperty && _known.Subjects.Any(subject => _known[subject].Key == _asked[at].Key
        || (_known[subject].Key == _asked[at - 1].Key && _known[subject + 1].Text == _asked[at].Text)
        || (_known[subject].Key == _asked[at + 1].Key && _known[subject - 1].Text == _asked[at].Text));

    /// <summary>Who rewords a question changes its grammar too. Who only exchanges or adds words means something else.</summary>
    private bool IsSubstitution()
    {
        var (known, asked) = (_known.Words.Where(IsKept).ToArray(), _asked.Words.Where(IsKept).ToArray());
        var start = known.Zip(asked).TakeWhile(pair => IsEqual(pair.First, pair.Second)).Count();
        var end = Enumerable.Range(1, Math.Min(known.Length, asked.Length) - start).TakeWhile(back => IsEqual(known[^back], asked[^back])).Count();
        var (gone, come) = (known[start..^end], asked[start..^end]);
        if (gone.Length == 0)
            return _new.Any(at => !_asked.IsSetting(at) && !_asked[at].Text.EndsWith("ly", StringComparison.Ordinal));
        if (gone is [{ Class: WordClass.Possessive } mine] && come is [{ Class: WordClass.Possessive } yours])
            return mine.Text != "our" && yours.Text != "our";
        // Synonyms and stems are too rough for the subject: a mailer is no mail.
        if (gone is [var old] && come is [var other] && old.Key == other.Key)
            return _known.IsEnglish && _known.Subjects.Any(at => _known[at] == old);
        return gone.Concat(come).All(word => word.Class >= WordClass.Light)
            && gone.Any(word => word.IsStrong && !_asked.Has(word)) && come.Any(word => word.IsStrong && !_known.Has(word) && !_correction.Has(word));

        static bool IsKept(Word word) => word.Class != WordClass.Article;
        static bool IsEqual(Word one, Word other) =>
            Stems.Singular(one.Text) == Stems.Singular(other.Text) || (one.Class == WordClass.Auxiliary && other.Class == WordClass.Auxiliary);
    }

    private bool HasOtherSubject()
    {
        var lost = _known.Subjects.Where(_missing.Contains).ToArray();
        if (lost.Length == _known.Subjects.Length || _asked.Subjects.All(_new.Contains))
            return true;
        // What the correction repeats is what it is about. A bare value repeats nothing, and then every word may matter.
        var isBare = !_known.Strong.Any(at => _correction.Has(_known[at]));
        if (!_known.IsEnglish)
            return lost.Any(at => (isBare || _correction.Has(_known[at])) && (_new.Length > 0 || _known[at].IsName || at == _known.Strong[0] || at == _known.Strong[^1]));
        return lost.Any(at => _known[at].IsName || _new.Any(_asked.Subjects.Contains) || isBare || _correction.Has(_known[at]))
            || _new.Any(at => _asked[at].IsName && _asked[at].Text != "id")
            || _known.Strong.Any(i => _asked.Strong.Any(j => _known[i].Key == _asked[j].Key && HasOtherNeighbour(i, j)));
    }

    /// <summary>The oak table is no pine table, no oak chair, and no small oak table.</summary>
    private bool HasOtherNeighbour(int known, int asked)
    {
        var isSubject = _known.Subjects.Contains(known);
        return (_new.Contains(asked - 1) && (_missing.Contains(known - 1) ? !isSubject : isSubject && _asked.Subjects.Contains(asked - 1)))
            || (isSubject && _missing.Contains(known + 1) && _new.Contains(asked + 1) && !NamesMembers(known + 1, asked + 1)
                && !MayBeVerb(_known, known + 1) && !MayBeVerb(_asked, asked + 1))
            || (isSubject && _new.Contains(asked + 1) && _missing.All(_known.IsSetting) && !MayBeVerb(_asked, asked + 1) && _asked[_asked.Before(asked)].Text == "of")
            || (_known[known].IsName && _asked[asked].IsName && Stems.Singular(_known[known].Text) != Stems.Singular(_asked[asked].Text));

        bool NamesMembers(int group, int members) => _known[group].Key == "team" && (_asked[members].Text.EndsWith('s') || _asked[members].Text == "staff");
        static bool MayBeVerb(Wording text, int at) => text[at].Text.EndsWith("ed", StringComparison.Ordinal)
            || (text[at + 1].Class < WordClass.Light && text[text.Before(at - 1)].Text is "do" or "does" or "did" or "can" or "will");
    }

    /// <summary>It asks for a property of which the memory does not speak. A name can be asked of anything.</summary>
    private bool HasOtherProperty() => _new.Any(at => _asked[at] is { IsProperty: true, Key: not "nam" })
        && ((_known.Asks != Asks.Anything && !_known.Asks.HasFlag(Asks.Amount))
            || _missing.Any(at => _known[at].IsProperty || !AnswersWithNumber() || (_known.Asks == Asks.Anything && at == _known.Focus)));
}
