using Mesh.Evaluation.Contests;
using static System.FormattableString;

namespace Mesh.Evaluation.Racing;

/// <summary>What a race gains over one answer, and what it costs. The properties are the command's JSON.</summary>
public sealed class RaceResults
{
    /// <param name="pairs">One for each question that was asked, and at least one.</param>
    /// <param name="questions">In the file.</param>
    public RaceResults(int samples, IReadOnlyList<(TimedReply One, TimedReply Race)> pairs, int questions)
    {
        TimedReply[] alone = [.. pairs.Select(pair => pair.One)], races = [.. pairs.Select(pair => pair.Race)];
        (Questions, Rows) = (pairs.Count, [RowOf("one answer", alone), RowOf($"race of {samples}", races)]);
        if (Questions < questions)
            Notes.Add(Results.TimeRanOut(Questions, questions));
        foreach (var same in races.Where(race => race.Report is not { Samples.Count: > 0 }).GroupBy(race => race.Report?.Reason))
            Notes.Add($"{same.Count()} of {Questions} questions had no race. {same.Key}".TrimEnd());
        if (races.Count(race => race.Report?.Samples.Count is > 0 and var count && count < samples) is > 0 and var small)
            Notes.Add($"{small} of {Questions} races had fewer than {samples} samples, because no more replicas were idle.");
        if (races.Count(race => race.Report?.Outcome == "first") is > 0 and var undecided)
            Notes.Add($"{undecided} of {Questions} races had no winner, so their first sample answered.");
        if (alone.Concat(races).Count(reply => reply.IsAtLimit) is > 0 and var cut)
            Notes.Add($"{cut} of {2 * Questions} answers were cut off at the token limit.");
        Verdict = races.Any(race => race.Report?.Outcome == "won") ? VerdictOf(pairs) : new(Outcome.NotCompared, null, null, "No verdict: no race was won.");

        static Row RowOf(string name, TimedReply[] replies) => new(
            name, replies.Average(one => one.IsRight ? 100.0 : 0), replies.Average(one => one.Time.TotalSeconds),
            replies.Average(one => one.Tokens), replies.Average(one => one.AllTokens));
    }

    public int Questions { get; }

    public IReadOnlyList<Row> Rows { get; }

    public List<string> Notes { get; } = [];

    public Verdict Verdict { get; }

    private Verdict VerdictOf(IReadOnlyList<(TimedReply One, TimedReply Race)> pairs)
    {
        var (won, lost) = (pairs.Count(pair => pair.Race.IsRight && !pair.One.IsRight), pairs.Count(pair => !pair.Race.IsRight && pair.One.IsRight));
        var lead = new Lead(won, lost, Questions).Points;
        var outcome = Verdict.OutcomeOf(lead, Questions);
        var opening = outcome switch
        {
            Outcome.Pays => "A race is more often right.",
            Outcome.DoesNotPay => "A race is not more often right.",
            _ => "Too few questions to tell.",
        };
        var (wait, cost) = (Rows[1].Seconds / Math.Max(1e-9, Rows[0].Seconds), Rows[1].Tokens / Math.Max(1, Rows[0].Tokens));
        return new(outcome, Rows[0].Name, lead, Invariant($"{opening} The race leads one answer by {Verdict.InWords(lead)}. ")
            + Invariant($"It takes {wait:0.00} of the time, and computes {cost:0.0} times the tokens."));
    }

    /// <summary>Means for one question.</summary>
    /// <param name="Waited">The tokens of the answer that was sent.</param>
    /// <param name="Tokens">Those of all samples.</param>
    public sealed record Row(string Name, double Percent, double Seconds, double Waited, double Tokens);
}
