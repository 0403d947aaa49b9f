using Mesh.Ensemble.Gating;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Comparison;

/// <summary>
/// Replays traffic from a table the way a router handles it: advice, a drawn bonus, a decision, a lesson. The expert that leads gives the answer. A seed fixes the
/// questions, their order, which thumbs are wrong and the draws, so every contender meets the same. It is judged on the questions that got no feedback.
/// </summary>
public sealed class Replay
{
    private const float TieNats = 0.1f;

    private readonly AnswerTable _table;
    private readonly Traffic _traffic;
    private readonly Question[] _questions, _read;
    private readonly int _new;

    /// <param name="states">One for each row of the table; null where no model read them.</param>
    /// <exception cref="ArgumentException">The table lacks the new expert, or has too few questions to leave some to judge by.</exception>
    public Replay(AnswerTable table, Traffic traffic, IReadOnlyList<ReaderState>? states = null)
    {
        (_table, _traffic, _new) = (table, traffic, table.NumberOf(traffic.NewExpert));
        if (table.Rows.Count(row => row.Domain != table.NewDomain) is var old && (old < traffic.Answers || table.Rows.Length <= 2L * traffic.Answers))
            throw new ArgumentException(
                $"The table has too few questions ({table.Rows.Length}, {old} of them in the old domains) for two runs of {traffic.Answers} answers and a test set.");
        _questions = [.. table.Rows.Select(row => QuestionReader.Read(row.Question, hasTools: false))];
        _read = [.. _questions.Select((question, row) => question with { State = StateSketch.Of(states?[row]) })];
    }

    /// <summary>Seeds run side by side, each with a learner of its own. The result does not depend on that.</summary>
    public async Task<Outcome> RunAsync(Contender contender, IReadOnlyList<int> seeds, CancellationToken cancellationToken)
    {
        var leads = new int[seeds.Count][];
        await Parallel.ForAsync(0, seeds.Count, cancellationToken, async (i, token) => leads[i] = await RunAsync(contender, seeds[i], token));
        return new(_table, leads);
    }

    private async Task<int[]> RunAsync(Contender contender, int seed, CancellationToken cancellationToken)
    {
        var random = new Random((int)Features.Mix((ulong)seed));
        var order = Enumerable.Range(0, _questions.Length).ToArray();
        random.Shuffle(order);
        var before = order.Where(row => _table.Rows[row].Domain != _table.NewDomain).Take(_traffic.Answers).ToArray();
        var rest = order.Except(before).ToArray();
        // Otherwise the new domain, which the first half passed over, would all stand at the front.
        random.Shuffle(rest);
        var (learner, leads) = (contender.Learner?.Invoke(), Enumerable.Repeat(Outcome.NotJudged, order.Length).ToArray());
        foreach (var (turn, row) in before.Concat(rest).Index())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (isWrong, draws) = (random.NextDouble() < _traffic.Noise, new Random(random.Next()));
            var decision = await DecideAsync(contender, learner, row, hasNew: turn >= before.Length, draws, cancellationToken);
            var lead = _table.NumberOf(decision.Parts[decision.Lead()].Expert);
            var isUp = _table.Rows[row].Right[lead] == 1 != isWrong;
            if (turn >= 2 * before.Length)
                leads[row] = lead;
            else if (learner is not null && _traffic.Thumbs != (isUp ? Thumbs.Down : Thumbs.Up))
                // No learner reads the chance, and counting it would take most of a replay's time.
                await learner.LearnAsync(new($"answer-{turn}", Lesson.Anybody, DateTimeOffset.UnixEpoch.AddSeconds(turn), isUp ? 1 : -1, decision, Chance: 1), cancellationToken);
        }
        return leads;
    }

    private async ValueTask<Decision> DecideAsync(Contender contender, ILearner? learner, int number, bool hasNew, Random draws, CancellationToken cancellationToken)
    {
        var (row, question) = (_table.Rows[number], (contender.HasReader ? _read : _questions)[number]);
        int[] present = [.. Enumerable.Range(0, _table.Experts.Length).Where(expert => hasNew || expert != _new)];
        float[] gate = [.. contender.IsTrained ? row.Without[_new].Score : row.Evidence];
        if (row.Domain == _traffic.TiedDomain)
            gate[_new] = gate.Where((_, expert) => expert != _new).Max() + TieNats * (2 * draws.NextSingle() - 1);
        Candidate[] experts = [.. present.Select(expert => new Candidate(_table.Experts[expert], contender.IsTrained ? row.Without[_new].Prior[expert] : 0))];
        var advice = learner is null ? new(new Belief[experts.Length]) : await learner.AdviseAsync(question, experts, cancellationToken);
        var (bonuses, shares) = (advice.Beliefs.Select(belief => belief.Draw(draws)).ToArray(), new float[experts.Length]);
        Softmax.Weights([.. present.Select((expert, i) => (double)gate[expert] + bonuses[i])], shares);
        Part[] parts = [.. experts.Select((expert, i) => new Part(expert.Expert, expert.Prior, gate[present[i]], advice.Beliefs[i], bonuses[i], shares[i]))];
        return new(contender.Method, question, parts, advice.Note);
    }
}
