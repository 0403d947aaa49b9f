namespace Mesh.Serving.Results;

/// <summary>Decides which amount of a sentence is its result. It finds none where several could be.</summary>
internal sealed partial class AmountReader
{
    /// <summary>A sentence with more is a list or a table.</summary>
    private const int MaxAmounts = 16;

    private readonly AmountScanner _scanner;
    private readonly List<(string Magnitude, string? Unit)> _given = [];
    private readonly Unit? _askedUnit;
    private readonly bool _isCount, _isAboutTime;

    public AmountReader(string question)
    {
        (_scanner, _isCount) = (new(question), question.Contains("how many", StringComparison.OrdinalIgnoreCase));
        _isAboutTime = AsksWhen.IsMatch(question);
        foreach (var amount in In(question))
        {
            _given.Add((amount.Magnitude, amount.Unit?.Name));
            var parts = Digits.Matches(amount.Text).Select(part => Numerals.Canonical(part.Value) ?? part.Value).ToList();
            _given.AddRange(parts.Count > 1 || amount.Value?.Rational is null ? parts.Select(part => (part, (string?)null)) : []);
            GivenCount += amount.Value is { Rational: null } && parts.Count > 0 && amount.Text.Length > 3 ? 2 : parts.Count;
        }
        var asked = AsksForUnit.Matches(question).Select(found =>
        {
            var at = found.Index + found.Length;
            return Units.Read(question, ref at) is { } unit && (found.Groups["many"].Success || question.AsSpan(at) is [] or ['?' or '.' or ',' or ')', ..]) ? unit : null;
        });
        _askedUnit = asked.OfType<Unit>().DistinctBy(unit => unit.Name).ToArray() is [{ Dimension: not "" } only] ? only : null;
    }

    /// <summary>How many numbers in digits the question has. A formula counts as two.</summary>
    public int GivenCount { get; }

    public List<Amount> In(string text)
    {
        try
        {
            return _scanner.In(text);
        }
        catch (OverflowException)
        {
            return [];
        }
    }

    /// <summary>Whether the question does not have it.</summary>
    public bool IsNew(Amount amount) => !_given.Exists(given => Repeats(amount, given));

    /// <summary>Whether the text is an amount and little else, such as "about 5 km".</summary>
    public bool IsAmount(string text) =>
        In(text) is [var only] && Hedge.IsMatch(text[..only.Start]) && (only.End == text.Length || (!only.IsWords && FewWords.IsMatch(text[only.End..])));

    /// <param name="bold">The magnitudes that the answer has in bold.</param>
    public AnswerResult? ResultOf(string sentence, HashSet<string>? bold = null)
    {
        if (Solutions.IsList(sentence))
            return Solutions.Of(sentence, In);
        var claim = Aside.Replace(sentence, "");
        if (claim != sentence && In(claim) is { Count: not 1 } rest && !rest.Exists(amount => IsNew(amount) && !amount.IsWords) && In(sentence).Exists(IsNew))
            claim = sentence;
        if (Consequence.Split(claim) is [_, .., var last] && In(last).Exists(amount => !amount.IsWords))
            claim = last;
        var sides = claim.Split('=');
        var (end, amounts) = (sides[^1], In(sides[^1]));
        // "x + y = 5" is not 5.
        if (sides is [var left, _] && amounts is [{ Value.Rational: not null }] && In(left) is [.., { Value.HasSymbol: true } term]
            && term.End >= left.TrimEnd().Length && SumOfVariables.IsMatch(term.Text) && IsNew(term))
            return null;
        if (sides is [.., [.., '<' or '>' or '!'], _] || Pick(end, amounts, sides.Length > 1, bold) is not { } result)
            return null;
        var (before, after) = (end[..result.Start], end[result.End..]);
        if (ChangesFromBefore.IsMatch(before) || ChangesFromBehind.IsMatch(after) || (result.IsWords && Pronoun.IsMatch(end, result.Start) && result.Unit is null))
            return null;
        // A word that is not in the table may still be a unit, so 5 furlongs are not 5 fathoms.
        var noun = !_isCount && Noun.Match(after) is { Success: true } word ? Unit.Base(word.Groups[1].Value.ToLowerInvariant()) : null;
        var unit = result.Unit is { } stated && DirectionOf(before, after) is { } direction ? stated.Towards(direction) : result.Unit;
        return (result with { Unit = unit ?? noun ?? _askedUnit }).ToResult();
    }

    private static string? DirectionOf(string before, string after) => Direction.Match($"{before}\n{after}") is { Success: true, Groups: var groups }
        ? groups["up"].Success ? "up" : groups["down"].Success ? "down" : groups["compass"].Value.ToLowerInvariant() : null;

    private static bool Repeats(Amount amount, (string Magnitude, string? Unit) given) =>
        amount.Magnitude == given.Magnitude && (amount.Unit is null || given.Unit is null || amount.Unit.Name.Split('/')[0] == given.Unit.Split('/')[0]);

    private Amount? Pick(string text, List<Amount> all, bool isAfterEquals, HashSet<string>? bold)
    {
        if (all.Count > MaxAmounts)
            return null;
        if (all.FindAll(amount => !Circumstance.IsMatch(text, amount.Start)) is var main && main.Exists(IsNew) && !_isAboutTime)
            all = main;
        if (all.Exists(amount => !amount.IsWords && IsNew(amount)))
            all = all.FindAll(amount => !amount.IsWords || amount.Unit is not null || text.AsSpan(amount.End).StartsWith(" or "));
        var amounts = all.Where((amount, i) => i == 0 || !Restates(all[i - 1], amount)).ToList();
        if (amounts.Count < 2)
            return amounts.FirstOrDefault();
        var (left, stated) = (amounts.ToList(), amounts.FindAll(IsStated));
        foreach (var given in _given)
            if (left.Where(amount => Repeats(amount, given)).MinBy(stated.Contains) is { } repeated)
                left.Remove(repeated);
        if (left.Exists(IsNew))
            left = left.FindAll(IsNew);
        var pick = left.DistinctBy(amount => amount.ToResult()).Count() == 1 ? left[0]
            : amounts.FindAll(amount => bold?.Contains(amount.Magnitude) == true) is [var marked] && IsNew(marked) ? marked
            : left.FindAll(amount => Total.IsMatch(text[..amount.Start]) || InTotal.IsMatch(text, amount.End)) is [var total] ? total
            : stated is [var only] && (left is [] || (left.Contains(only) && !Conjunction.IsMatch(text[left[0].End..left[^1].Start]))) ? only
            : null;
        // Half of "3 or 4" is no result, even if the question has the other half.
        return amounts.Zip(amounts.Skip(1)).Any(pair => (pair.First == pick || pair.Second == pick) && AreLinked(pair.First, pair.Second)) ? null : pick;

        bool AreLinked(Amount first, Amount second) => text[first.End..second.Start] switch
        {
            " in " or " over " or " " or ", " when first.Unit?.Name != second.Unit?.Name => false,
            " and " when InTotal.IsMatch(text, second.End) && first.Unit?.Name.Contains('/') == true => false,
            " to " when !IsNew(first) && text.AsSpan(0, first.Start).EndsWith("from ") => false,
            var between => Link.IsMatch(between),
        };

        bool IsStated(Amount amount) => Statement.IsMatch(text[Math.Max(0, amount.Start - 40)..amount.Start]) || (isAfterEquals && amount.Start <= 1);

        bool Restates(Amount first, Amount second) => first.Value is not null && IsNew(first)
            && Restatement.Match(text[first.End..second.Start]) is { Success: true } link
            && (link.Groups["rounded"].Success || first.ToResult() == second.ToResult() || (first.Unit?.Name != second.Unit?.Name && first.Unit is not null
                && first.Unit.Dimension == second.Unit?.Dimension && first.Magnitude != second.Magnitude));
    }
}
