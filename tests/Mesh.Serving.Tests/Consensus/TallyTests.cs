using Mesh.Serving.Consensus;
using Mesh.Serving.Results;

namespace Mesh.Serving.Tests.Consensus;

/// <summary>A ballot is one sign: a capital is a choice, a digit a number, t a text, f a call, ~ prose, / prose that was cut off, and - a failure.</summary>
public sealed class TallyTests
{
    private const string Signs = "AB12tf~/-";

    [Theory]
    [InlineData("ABB", "111", 1, 0.67), InlineData("ABB", "311", 0, 0.33), InlineData("ABB", "211", 0, 0.33), InlineData("AB", "12", 1, 0.5), InlineData("-AA", "911", 1, 1.0)]
    [InlineData("~~A", "111", 2, 0.33), InlineData("//1", "111", 2, 0.33), InlineData("~ff", "111", 1, 0.67)]
    [InlineData("~~~", "121", 1, null), InlineData("~/t", "111", 0, null), InlineData("f~~", "111", 1, null), InlineData("~11", "311", 0, null), InlineData("--A", "111", 2, null)]
    public void The_best_member_of_the_heaviest_side_wins(string ballots, string weights, int winner, double? agreement)
    {
        var tally = Tally.Of([.. ballots.Select(BallotOf)], [.. weights.Select(digit => (decimal)(digit - '0'))])!;
        Assert.Equal((winner, agreement), (tally.Winner, tally.Agreement is { } share ? Math.Round(share, 2) : null));
    }

    [Theory, InlineData(1, false), InlineData(2, true)]
    public void A_single_answer_ends_the_vote_only_if_it_outweighs_the_rest(int weight, bool isCertain) =>
        Assert.Equal(isCertain, Tally.IsCertain([BallotOf('A'), null], [weight, 1], [1]));

    [Theory, InlineData(40, false), InlineData(60, true)]
    public void Half_of_the_samples_decide_only_if_the_rest_cannot_think_more_briefly(int soFar, bool isCertain)
    {
        Ballot?[] ballots = [BallotOf('A')! with { Thought = 50 }, BallotOf('A')! with { Thought = 55 }, null, null];
        Assert.Equal(isCertain, Tally.IsCertain(ballots, [1, 1, 1, 1], [2, 3], _ => soFar));
    }

    [Theory, InlineData("~--", "111", true), InlineData("/--", "111", false), InlineData("-~~", "111", false), InlineData("~--", "121", false)]
    public void Only_the_best_members_finished_open_text_ends_a_vote(string ballots, string weights, bool ends) =>
        Assert.Equal(ends, Tally.IsOpenText([.. ballots.Select(BallotOf)], [.. weights.Select(digit => (decimal)(digit - '0'))]));

    [Fact, Trait("Suite", "Full")]
    public void Certainty_is_right_in_many_more_votes() => An_outcome_is_certain_exactly_when_no_later_ballots_change_it(3000);

    [Theory, InlineData(300)]
    public void An_outcome_is_certain_exactly_when_no_later_ballots_change_it(int runs)
    {
        var random = new Random(1);
        for (var run = 0; run < runs; run++)
        {
            var signs = random.GetItems<char>(random.GetItems<char>(Signs, 3), random.Next(2, 7));
            var weights = random.GetItems<decimal>([0, 1, 1, 2, 5], signs.Length);
            int[] pending = [.. new[] { random.Next(signs.Length), random.Next(signs.Length) }.Distinct()];
            if (With('-', '-').Count(ballot => ballot is not null) == 1)
                continue;
            var ends = from first in Signs + "Z" from second in Signs + "Z" select OutcomeOf(With(first, second));
            var isCertain = Tally.IsCertain(With('-', '-'), weights, pending);
            Assert.True(isCertain == (ends.Distinct().Count() == 1), $"{new string(signs)} {string.Join(',', weights)} without {string.Join(',', pending)}");

            Ballot?[] With(char first, char second) => [.. signs.Select((sign, i) => BallotOf(i == pending[0] ? first : i == pending[^1] ? second : sign))];

            object? OutcomeOf(Ballot?[] ballots) => Tally.Of(ballots, weights) is { } tally ? (object?)tally.Result ?? tally.Winner : null;
        }
    }

    [Theory]
    [InlineData(1, 2, "5 miles", "5 km", "5000 m"), InlineData(1, 2, "6", "5", "5 km"), InlineData(0, 1, "5 km", "5", "5 miles")]
    [InlineData(2, 2, "5", "5000", "5 km", "5000 m"), InlineData(1, 2, "50", "50%", "0.5"), InlineData(0, 3, "5", "$5", "$5 a day")]
    public void A_bare_number_joins_an_amount_only_where_that_is_unambiguous(int winner, int votes, params string[] answers)
    {
        var tally = Tally.Of([.. answers.Select(Read)], [.. answers.Select(_ => 1m)])!;
        Assert.Equal((winner, (double)votes / answers.Length), (tally.Winner, tally.Agreement));
    }

    [Fact]
    public void No_late_unit_changes_a_certain_outcome()
    {
        Ballot?[] all = [null, .. "5|5000|6|5 km|5000 m|5 miles|5%|0.05|$5|$5 a day|".Split('|').Select(Read)];
        var random = new Random(1);
        Assert.True(Tally.IsCertain([Read("5 km"), Read("5000 m"), null], [1, 1, 1], [2]));
        for (var run = 0; run < 1000; run++)
        {
            var (early, weights) = (random.GetItems(random.GetItems(all, 3), 4), random.GetItems<decimal>([1, 1, 2, 3], 6));
            if (Tally.IsCertain([null, .. early, null], weights, [0, 5]) && Tally.Of([null, .. early, null], weights)!.Result is { } result)
                Assert.All(from first in all from last in all select new[] { first }.Concat(early).Append(last).ToArray(), late =>
                {
                    var end = Tally.Of(late, weights)!.Result;
                    Assert.Contains(late, one => one?.Result is { } won && won == end && early.Any(was => won.AgreesWith(was?.Result) && result == was!.Result));
                });
        }
    }

    private static Ballot Read(string answer) => new(new ResultReader("").Read(answer));

    private static Ballot? BallotOf(char sign) => sign switch
    {
        '-' => null,
        '~' or '/' => new(null, IsCut: sign == '/'),
        _ => new(new AnswerResult(sign switch { 't' => ResultKind.Text, 'f' => ResultKind.Calls, <= '9' => ResultKind.Number, _ => ResultKind.Choice }, $"{sign}")),
    };
}
