using Mesh.Contracts.Experts;
using Mesh.Evaluation.Contests;
using Mesh.Serving.Consensus;
using Mesh.Serving.Grading;
using static System.FormattableString;

namespace Mesh.Evaluation.Consensus;

/// <summary>What a consensus gains over its best member, and what it costs. The properties are the command's JSON.</summary>
public sealed class ConsensusResults
{
    /// <param name="areSamples">The members are samples of one model. They have no weights, and their rival is the first: the answer without a consensus.</param>
    /// <param name="models">The members, and then the model that disagreements go to.</param>
    /// <param name="numbers">Of the questions, in the order asked.</param>
    public ConsensusResults(ConsensusSpec consensus, bool areSamples, LabelledQuestion[] questions, Contender[] models, int[] numbers)
    {
        var (count, current) = (consensus.Members.Count, consensus.Members.Select(member => member.Weight).ToArray());
        var polls = Array.ConvertAll(numbers, i => new Poll(i, questions[i].Question, models[..count], areSamples));
        var (alone, now) = (models[..(areSamples ? 1 : count)], Array.ConvertAll(polls, poll => poll.Replay(current)));
        var (weights, votes) = areSamples ? (current, now) : (WeightFit.Of(polls, count), WeightFit.CrossValidate(polls, count));
        var together = ContenderOf(areSamples ? $"{count} samples" : "consensus, fitted weights", votes);
        List<Contender> all = areSamples ? [.. alone, together] : [.. alone, ContenderOf("consensus, current weights", now), together];

        Questions = polls.Length;
        Weights = areSamples ? null : consensus.Members.Zip(weights).ToDictionary(pair => pair.First.Model, pair => pair.Second);
        if (consensus.Escalate is { } larger)
        {
            Vote[] escalated = [.. polls.Select(poll => poll.Replay(weights, models[count]))];
            all.AddRange(models[count] with { Name = $"{larger} alone" }, ContenderOf("consensus with escalation", escalated));
            Notes.Add(Invariant($"With escalation, {larger} answers {100.0 * escalated.Count(vote => vote.IsEscalated) / Questions:0} % of the questions."));
        }
        Rows = all.ConvertAll(one => new Row(one.Name, 100.0 * one.RightCount / Questions, (double)one.Tokens / Questions));
        Agreement = [.. votes.GroupBy(vote => vote.Agreement is { } share ? Math.Round(share, 2) : (double?)null).OrderByDescending(level => level.Key)
            .Select(level => new Level(level.Key, level.Count(), level.Average(vote => vote.IsRight ? 100.0 : 0)))];
        Notes.AddRange(Caveats([.. polls.SelectMany(poll => poll.Ballots)], questions.Length));
        Verdict = VerdictOf(together, Contender.BestOf(alone)!);

        Contender ContenderOf(string name, Vote[] held)
        {
            var one = new Contender(name, new Reply?[questions.Length], new bool[questions.Length]);
            foreach (var (i, vote) in numbers.Zip(held))
                (one.Replies[i], one.Right[i]) = (new("", vote.Tokens), vote.IsRight);
            return one;
        }
    }

    public int Questions { get; }

    public List<Row> Rows { get; }

    public IReadOnlyList<Level> Agreement { get; }

    /// <summary>Fitted on all questions, in the order of the members. Null for samples.</summary>
    public Dictionary<string, decimal>? Weights { get; }

    public List<string> Notes { get; } = [];

    public Verdict Verdict { get; }

    private IEnumerable<string> Caveats(Ballot?[] answers, int questions)
    {
        if (Questions < questions)
            yield return Results.TimeRanOut(Questions, questions);
        if (answers.Count(answer => answer is null) is > 0 and var failed)
            yield return $"{failed} of {answers.Length} requests failed. They count as wrong answers.";
        if (answers.Count(answer => answer is { Result: null, IsCut: true }) is > 0 and var cut)
            yield return $"{cut} of {answers.Length} answers were cut off before a result. --tokens allows longer ones.";
        if (answers.Count(answer => answer is { Result: null, IsCut: false }) is > 0 and var open)
            yield return $"{open} of {answers.Length} answers had no result to compare. It helps to ask for a last line such as \"The answer is ...\".";
    }

    private Verdict VerdictOf(Contender together, Contender rival)
    {
        var (best, lead) = (rival.Name, together.LeadOver(rival, rival.Answered).Points);
        var (outcome, cost) = (Verdict.OutcomeOf(lead, Questions), (double)together.Tokens / Math.Max(1, rival.Tokens));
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
    public sealed record Row(string Name, double Percent, double Tokens);

    /// <param name="Agreement">Null: nothing was compared.</param>
    public sealed record Level(double? Agreement, int Questions, double Percent);
}
