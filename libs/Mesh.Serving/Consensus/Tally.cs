using Mesh.Serving.Results;

namespace Mesh.Serving.Consensus;

/// <summary>What one member has answered.</summary>
/// <param name="Result">Null: its answer has nothing that can be compared.</param>
/// <param name="IsCut">Its answer ended at the token limit.</param>
/// <param name="Thought">The tokens of its thought, if all members are samples of one model. Otherwise, and without a thought, 0.</param>
public sealed record Ballot(AnswerResult? Result, bool IsCut = false, int Thought = 0)
{
    internal Ballot With(int thought) => this with { Thought = thought };
}

/// <summary>
/// The count of a weighted vote. A tie goes to the side of the best member: the heaviest, and then the first.
/// Between results of samples, the shortest thought counts before that, since it is more often right (Hassid et al., arXiv 2505.17813).
/// </summary>
/// <param name="Winner">The number of the member whose answer is sent.</param>
/// <param name="Result">Null: answers without a result outweigh every result.</param>
/// <param name="Agreement">Of the members that answered, the share on the winning side. Null where only one answered, or <paramref name="Result"/> is null.</param>
/// <param name="IsSplit">The members that answered do not all have the same result.</param>
public sealed record Tally(int Winner, AnswerResult? Result, double? Agreement, bool IsSplit)
{
    /// <summary>What a pending member may do, besides joining a side: fail, give no result, or give a new one.</summary>
    private static readonly Ballot?[] OtherBallots = [null, new(Result: null), new(new AnswerResult(ResultKind.Choice, ""))];

    /// <param name="ballots">One for each member; null where it has not answered.</param>
    /// <param name="weights">One for each member, 0 or more.</param>
    /// <returns>Null: nobody has answered.</returns>
    public static Tally? Of(IReadOnlyList<Ballot?> ballots, IReadOnlyList<decimal> weights)
    {
        int[] ranked = [.. Enumerable.Range(0, ballots.Count).Where(i => ballots[i] is not null).OrderByDescending(i => weights[i])];
        if (ranked.Length == 0)
            return null;
        var sideOf = Sides.Of(ranked.Select(i => ballots[i]!.Result).OfType<AnswerResult>());
        var sides = ranked.GroupBy(i => sideOf(ballots[i]!.Result)).ToList();
        var leader = sides.Where(side => side.Key is not null)
            .MaxBy(side => (side.Sum(i => weights[i]), -side.Min(i => ballots[i]!.Thought is > 0 and var tokens ? tokens : int.MaxValue)));
        if (leader?.Key is { } result && StrengthOf([.. leader]).CompareTo(StrengthOf([.. ranked.Where(i => Opposes(ballots[i]!, result))])) > 0)
            return new(leader.MinBy(i => ballots[i]!.IsCut), result, ranked.Length > 1 ? (double)leader.Count() / ranked.Length : null, sides.Count > 1);
        // A call that has lost against the members who made none must not be sent.
        return new(ranked.First(i => ballots[i]!.Result?.Kind != ResultKind.Calls), null, null, sides.Count > 1);

        (decimal Weight, int Rank) StrengthOf(int[] side) => (side.Sum(i => weights[i]), side is [var best, ..] ? -Array.IndexOf(ranked, best) : int.MinValue);
    }

    /// <summary>
    /// Whether the best member has finished without a result. The question then seems to have none, and waiting would only bring more open text.
    /// </summary>
    public static bool IsOpenText(IReadOnlyList<Ballot?> ballots, IReadOnlyList<decimal> weights) =>
        ballots[Enumerable.Range(0, weights.Count).MaxBy(i => weights[i])] is { Result: null, IsCut: false };

    /// <summary>
    /// Whether the result stays whatever the pending members do. They can change most when they all do the same, so only those cases are tried.
    /// A single answer must not win by a tie, or a consensus of two would often compare nothing.
    /// </summary>
    /// <param name="pending">The numbers of the members that are still writing.</param>
    /// <param name="thoughtOf">The least <see cref="Ballot.Thought"/> that such a member can still have, unless it has none.</param>
    public static bool IsCertain(
        IReadOnlyList<Ballot?> ballots, IReadOnlyList<decimal> weights, IReadOnlyCollection<int> pending, Func<int, int>? thoughtOf = null) =>
        Of(ballots, weights) is { } now
        && (ballots.Count(ballot => ballot is not null) > 1 || weights[now.Winner] > pending.Sum(i => weights[i]))
        && (pending.Count == 0 || !CanRegroup(ballots) || HasMajority(ballots, weights, pending))
        && ballots.Union(OtherBallots)
            .Select(late => Of([.. ballots.Select((ballot, i) => !pending.Contains(i) ? ballot : late?.With(thoughtOf?.Invoke(i) ?? 0))], weights)!)
            .All(end => now.Result?.AgreesWith(end.Result) ?? (end.Result is null && end.Winner == now.Winner));

    /// <summary>A late "5 miles" parts 5 from 5 km, and a late "5000 m" joins 5000 to it. See <see cref="Sides"/>.</summary>
    private static bool CanRegroup(IReadOnlyList<Ballot?> ballots) =>
        ballots.Select(ballot => ballot?.Result).OfType<AnswerResult>().DistinctBy(result => result.Unit).Count() > 1;

    /// <summary>Whether equal results have more than half of the weight that can still count.</summary>
    private static bool HasMajority(IReadOnlyList<Ballot?> ballots, IReadOnlyList<decimal> weights, IReadOnlyCollection<int> pending)
    {
        decimal[] groups = [.. ballots.Zip(weights).Where(one => one.First is not null).GroupBy(one => one.First!.Result, one => one.Second).Select(Enumerable.Sum)];
        return 2 * groups.Max() > groups.Sum() + pending.Sum(i => weights[i]);
    }

    /// <summary>
    /// An answer without a result says that the question has none. So one member's "Sure!" does not beat the poems of the others.
    /// But a choice shows that there is something to choose, and an answer that was cut off may only have been on its way to a number or a call.
    /// </summary>
    private static bool Opposes(Ballot ballot, AnswerResult result) =>
        ballot.Result is null && result.Kind != ResultKind.Choice && (!ballot.IsCut || result.Kind == ResultKind.Text);
}
