using Mesh.Contracts.Experts;
using Mesh.Tool.Answers;
using Mesh.Tool.Governance;
using Mesh.Tool.Verbs;
using Spectre.Console;
using static System.FormattableString;

namespace Mesh.Tool.Consensus;

/// <summary>What a consensus gains over its best member, and what it costs. The properties are the command's JSON.</summary>
internal sealed class ConsensusResults
{
    /// <param name="areSamples">The members are samples of one model. They have no weights, and their rival is the first: the answer without a consensus.</param>
    /// <param name="questions">In the file.</param>
    public ConsensusResults(ConsensusSpec consensus, bool areSamples, IReadOnlyList<Poll> polls, int questions)
    {
        var (count, current) = (consensus.Members.Count, consensus.Members.Select(member => member.Weight).ToArray());
        var alone = consensus.Members.Take(areSamples ? 1 : count).Select((member, i) => (member.Model, Votes: Alone(poll => poll.Answers[i]))).ToList();
        var (best, now) = (alone.MaxBy(member => member.Votes.Count(vote => vote.IsRight)), polls.Select(poll => poll.Replay(current)).ToArray());
        var (weights, votes) = areSamples ? (current, now) : (WeightFit.Of(polls, count), WeightFit.CrossValidate(polls, count));

        Questions = polls.Count;
        Weights = areSamples ? null : consensus.Members.Zip(weights).ToDictionary(pair => pair.First.Model, pair => pair.Second);
        Rows = [.. alone.Select(member => Row.Of(member.Model, member.Votes)), Row.Of(areSamples ? $"{count} samples" : "consensus, current weights", now)];
        if (!areSamples)
            Rows.Add(Row.Of("consensus, fitted weights", votes));
        if (consensus.Escalate is { } larger)
        {
            Vote[] escalated = [.. polls.Select(poll => poll.Replay(weights, escalates: true))];
            Rows.AddRange(Row.Of($"{larger} alone", Alone(poll => poll.Larger!)), Row.Of("consensus with escalation", escalated));
            Notes.Add(Invariant($"With escalation, {larger} answers {100.0 * escalated.Count(vote => vote.IsEscalated) / Questions:0} % of the questions."));
        }
        Agreement = [.. votes.GroupBy(vote => vote.Agreement is { } share ? Math.Round(share, 2) : (double?)null).OrderByDescending(level => level.Key)
            .Select(level => new Level(level.Key, level.Count(), PercentRight(level)))];
        Notes.AddRange(Caveats([.. polls.SelectMany(poll => poll.Answers)], questions));
        Verdict = VerdictOf(votes, best.Model, best.Votes);

        Vote[] Alone(Func<Poll, GradedAnswer> answerOf) => [.. polls.Select(answerOf).Select(answer => new Vote(answer.IsRight, answer.Tokens))];
    }

    public int Questions { get; }

    public List<Row> Rows { get; }

    public IReadOnlyList<Level> Agreement { get; }

    /// <summary>Fitted on all questions, in the order of the members. Null for samples.</summary>
    public Dictionary<string, decimal>? Weights { get; }

    public List<string> Notes { get; } = [];

    public Verdict Verdict { get; }

    public void Show(Terminal terminal)
    {
        var table = Consoles.Table($"{Questions} questions", ["right, %", "tokens per question", .. Weights is null ? Array.Empty<string>() : ["fitted weight"]]);
        foreach (var row in Rows)
        {
            string[] weight = Weights?.TryGetValue(row.Name, out var fitted) == true ? [Invariant($"{fitted:0.00}")] : [];
            table.AddRow([Plain.Markup(row.Name), Invariant($"{row.Percent:0.0}"), Invariant($"{row.Tokens:0}"), .. weight]);
        }
        var levels = Consoles.Table("agreement", ["questions", "right, %"]);
        foreach (var level in Agreement)
            levels.AddRow(level.Agreement is { } share ? Invariant($"{share:0.00}") : "not compared", $"{level.Questions}", Invariant($"{level.Percent:0}"));
        terminal.Out.Write(table);
        terminal.Out.Write(levels);
        foreach (var line in Notes.Append(Verdict.Text))
            terminal.Print(Plain.Of(line));
    }

    private static double PercentRight(IEnumerable<Vote> votes) => votes.Average(vote => vote.IsRight ? 100.0 : 0);

    private IEnumerable<string> Caveats(GradedAnswer[] answers, int questions)
    {
        if (Questions < questions)
            yield return $"The time ran out after {Questions} of {questions} questions, taken in random order. --time allows more, and --full asks all.";
        if (answers.Count(answer => answer.Ballot is null) is > 0 and var failed)
            yield return $"{failed} of {answers.Length} requests failed. They count as wrong answers.";
        if (answers.Count(answer => answer.Ballot is { Result: null, IsCut: true }) is > 0 and var cut)
            yield return $"{cut} of {answers.Length} answers were cut off before a result. --tokens allows longer ones.";
        if (answers.Count(answer => answer.Ballot is { Result: null, IsCut: false }) is > 0 and var open)
            yield return $"{open} of {answers.Length} answers had no result to compare. It helps to ask for a last line such as \"The answer is ...\".";
    }

    private Verdict VerdictOf(Vote[] votes, string best, Vote[] ofBest)
    {
        var pairs = votes.Zip(ofBest, (vote, rival) => (vote.IsRight, rival.IsRight)).ToArray();
        var lead = new Lead(pairs.Count(pair => pair is (true, false)), pairs.Count(pair => pair is (false, true)), Questions).Points;
        var (outcome, cost) = (Verdict.OutcomeOf(lead, Questions), (double)votes.Sum(vote => vote.Tokens) / Math.Max(1, ofBest.Sum(vote => vote.Tokens)));
        var opening = outcome switch
        {
            Outcome.Pays => "Consensus pays.",
            Outcome.DoesNotPay => $"Consensus does not pay: use {best} alone.",
            _ => "Too few questions to tell.",
        };
        return new(outcome, best, lead, $"{opening} {(Weights is null ? "The vote" : "With fitted weights, the vote")} leads {best} alone by "
            + Invariant($"{lead.Value:0.0} points (95 % interval {lead.Low:0.0} to {lead.High:0.0}). It costs {cost:0.0} times the tokens."));
    }

    /// <param name="Tokens">Written for one question, on average.</param>
    internal sealed record Row(string Name, double Percent, double Tokens)
    {
        public static Row Of(string name, Vote[] votes) => new(name, PercentRight(votes), votes.Average(vote => vote.Tokens));
    }

    /// <param name="Agreement">Null: nothing was compared.</param>
    internal sealed record Level(double? Agreement, int Questions, double Percent);
}
