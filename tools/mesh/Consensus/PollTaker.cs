using Mesh.Contracts.Experts;
using Mesh.Serving.Results;
using Mesh.Tool.Answers;
using Spectre.Console;

namespace Mesh.Tool.Consensus;

/// <summary>Asks each member of a consensus alone, in rounds. The order is random, so the rounds that fit into the time are a fair sample of the file.</summary>
/// <param name="areSamples">The members are samples of one model.</param>
/// <param name="atOnce">Questions that are under way at a time.</param>
internal sealed class PollTaker(ConsensusSpec consensus, bool areSamples, Asker asker, int atOnce, TimeProvider clock)
{
    private const int MinRound = 16, Seed = 1;

    /// <summary>The models that have answered anything.</summary>
    private readonly HashSet<string> _working = [];

    /// <param name="time">No round begins after it. Null: no limit.</param>
    /// <exception cref="ToolException">A model has failed a whole round.</exception>
    public async Task<List<Poll>> RunAsync(TestQuestion[] questions, TimeSpan? time, ProgressContext progress, CancellationToken cancellationToken)
    {
        var (order, polls, start, bar) = (questions.ToArray(), new List<Poll>(), clock.GetTimestamp(), progress.AddTask("questions", maxValue: questions.Length));
        new Random(Seed).Shuffle(order);
        foreach (var round in order.Chunk(Math.Max(MinRound, atOnce)))
        {
            // One model after the other, since they may not fit into memory together.
            var answers = new List<GradedAnswer[]>();
            foreach (var (i, member) in consensus.Members.Index())
                answers.Add(await AskAsync(member.Model, areSamples ? i : 0, round, cancellationToken));
            var larger = consensus.Escalate is { } model ? await AskAsync(model, 0, round, cancellationToken) : null;
            polls.AddRange(round.Select((_, i) => new Poll([.. answers.Select(ofMember => ofMember[i])], larger?[i])));
            bar.Increment(round.Length);
            if (clock.GetElapsedTime(start) >= time)
                break;
        }
        return polls;
    }

    public static GradedAnswer Grade(TestQuestion question, string text, bool isCut, int tokens) =>
        new(new(new ResultReader(question.Question).Read(text, isCut), isCut), question.IsRight(text, isCut), tokens);

    private async Task<GradedAnswer[]> AskAsync(string model, int attempt, TestQuestion[] round, CancellationToken cancellationToken)
    {
        var answers = new GradedAnswer[round.Length];
        ToolException? failure = null;
        await Parallel.ForAsync(0, round.Length, new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellationToken }, async (i, stop) =>
        {
            try
            {
                var (text, isCut, tokens) = await asker.AskPlainAsync(model, round[i].Question, attempt, stop);
                answers[i] = Grade(round[i], text, isCut, tokens);
            }
            catch (ToolException fault)
            {
                (answers[i], failure) = (new(null, false, 0), fault);
            }
        });
        // Weights that were fitted while a member was away would be wrong once it is back.
        if (answers.All(answer => answer.Ballot is null) && (round.Length >= MinRound || !_working.Contains(model)))
            throw new ToolException(failure!.Code, $"The model '{model}' does not answer. {failure.Message}");
        _working.Add(model);
        return answers;
    }
}
