using Mesh.Platform.Status;
using Mesh.Serving.Grading;

namespace Mesh.Evaluation.Contests;

/// <summary>Whom a <see cref="Contest"/> asks, and what it may leave out.</summary>
/// <param name="Experts">Those that are asked alone.</param>
public sealed record ContestRules(string[] Experts)
{
    /// <summary>Whoever writes in an answer of the mesh is asked alone too.</summary>
    public bool AddsWriters { get; init; }

    /// <summary>Other mixes than that of the mesh, as <see cref="Ask"/> names them.</summary>
    public string[] Mixes { get; init; } = [];

    /// <summary>It gets extra tries, as the best expert does.</summary>
    public string? Base { get; init; }

    /// <summary>Tries for the base and the best expert. Null: as many as the mesh took passes.</summary>
    public int? Passes { get; init; } = 1;

    /// <summary>Null: the results have no recommendation.</summary>
    public Advisor? Advisor { get; init; }

    /// <summary>Questions that are under way at a time.</summary>
    public int AtOnce { get; init; } = 16;

    /// <summary>No round begins after it. Null: no limit.</summary>
    public TimeSpan? Time { get; init; }

    /// <summary>There is one round with all questions, and no reply is stopped.</summary>
    public bool IsFull { get; init; }
}

/// <summary>
/// Has contenders answer the same questions, in rounds. The order is random, so the rounds that fit into the time are a fair sample of the file.
/// </summary>
public sealed class Contest(LabelledQuestion[] questions, ContestRules rules, Ask ask, TimeProvider clock, BeginProgress progress)
{
    private const int MinRound = 16;

    /// <summary>Fixed, so that two runs on one file ask the same questions first.</summary>
    private const int Seed = 1;

    private readonly Dictionary<string, Action<int>> _bars = [];

    /// <summary>The passes of the mesh as whole answers of one model, rounded up. The gate may read the question and writes nothing: that counts as half.</summary>
    public static int PassesOf(Reply[] mesh) => (int)Math.Ceiling(0.5 + (double)mesh.Sum(reply => reply.Asked) / Math.Max(1, mesh.Sum(reply => reply.Tokens)));

    /// <summary>The mesh against its experts. One that is clearly behind the mesh, and is not the best, is asked no more.</summary>
    public async Task<Results> RunAsync(CancellationToken cancellationToken)
    {
        var (mesh, took) = (Unasked("mesh"), TimeSpan.Zero);
        List<Contender> experts = [.. rules.Experts.Select(Unasked)], running = [.. experts];
        List<Contender> mixes = [.. rules.Mixes.Select(Unasked)], mixing = [.. mixes];
        var isRightInParts = new bool[questions.Length];
        foreach (var round in Rounds())
        {
            // The mesh's replies are never stopped: its cost and its writers are read from them.
            var began = clock.GetTimestamp();
            await FillAsync(mesh, round, attempt: 0, stopsEarly: false, cancellationToken);
            took += clock.GetElapsedTime(began);
            await ForEachAsync(round.Where(i => questions[i].Parts.Length > 1), async (i, stop) => isRightInParts[i] = await AskPartsAsync(questions[i], stop), cancellationToken);
            if (rules.AddsWriters)
            {
                Contender[] found = [.. round.SelectMany(i => mesh.Replies[i]!.Writers).Except(experts.Select(one => one.Name)).Select(Unasked)];
                experts.AddRange(found);
                running.AddRange(found);
            }
            // Tries are chosen by the likelihood of whole replies.
            foreach (var expert in running)
                await FillAsync(expert, [.. mesh.Answered.Except(expert.Answered)], attempt: 0, stopsEarly: rules is { IsFull: false, Passes: 1 }, cancellationToken);
            foreach (var mix in mixing)
                await FillAsync(mix, round, attempt: 0, stopsEarly: !rules.IsFull, cancellationToken);
            mixing.RemoveAll(mix => mesh.LeadOver(mix, mix.Answered).IsSettled);
            var best = Contender.BestOf(running);
            running.RemoveAll(one => one != best && (rules.Passes == 1 || one.Name != rules.Base) && mesh.LeadOver(one, one.Answered).IsSettled);
        }
        return new(questions, mesh, experts, took)
        {
            Mixes = mixes,
            Tries = await TriesAsync(mesh, experts, cancellationToken),
            IsRightInParts = isRightInParts,
            Recommendation = rules.Advisor is { } advisor ? await advisor.RecommendAsync(mesh, experts, mixes, cancellationToken) : null,
        };
    }

    /// <summary>Asks the models of a consensus one after the other, since they may not fit into memory together.</summary>
    /// <returns>A contender for each model, and the numbers of the questions in the order asked.</returns>
    /// <exception cref="EvaluationException">A model has failed a whole round.</exception>
    public async Task<(Contender[] Models, int[] Numbers)> PollAsync(List<(string Name, int Attempt)> models, CancellationToken cancellationToken)
    {
        var (all, numbers) = (models.Select(model => Unasked(model.Name)).ToArray(), new List<int>());
        foreach (var round in Rounds())
        {
            numbers.AddRange(round);
            foreach (var (one, (name, attempt)) in all.Zip(models))
            {
                await FillAsync(one, round, attempt, stopsEarly: false, cancellationToken);
                // Weights that were fitted while a member was away would be wrong once it is back. A short round alone does not show that.
                var replies = round.Length >= MinRound ? round.Select(i => one.Replies[i]) : all.Where(c => c.Name == name).SelectMany(c => c.Replies);
                if (one.Replies[round[^1]]!.Failure is { } failure && !replies.Any(reply => reply is { Failure: null }))
                    throw new EvaluationException($"The model '{name}' does not answer. {failure.Message}", failure);
            }
        }
        return (all, [.. numbers]);
    }

    /// <summary>The numbers of each round's questions, until the time is over. There is always a first round.</summary>
    private IEnumerable<int[]> Rounds()
    {
        var (order, start) = (Enumerable.Range(0, questions.Length).ToArray(), clock.GetTimestamp());
        new Random(Seed).Shuffle(order);
        return order.Chunk(rules.IsFull ? order.Length : Math.Max(MinRound, rules.AtOnce))
            .TakeWhile((_, round) => round == 0 || rules.Time is null || clock.GetElapsedTime(start) < rules.Time);
    }

    /// <summary>
    /// The base and the best expert get more tries than their first. Of the two results of each, the first takes the try that the model finds likeliest, as a client
    /// could. The second takes a right one if there is any: no way of choosing does better.
    /// </summary>
    private async Task<List<Contender>> TriesAsync(Contender mesh, List<Contender> experts, CancellationToken cancellationToken)
    {
        var (passes, best) = (rules.Passes ?? PassesOf([.. mesh.Replies.OfType<Reply>()]), Contender.BestOf(experts));
        List<Contender> results = [];
        foreach (var first in experts.Where(one => passes > 1 && (one.Name == rules.Base || one == best)))
        {
            Contender[] tries = [first, .. Enumerable.Range(1, passes - 1).Select(_ => Unasked(first.Name))];
            for (var attempt = 1; attempt < passes; attempt++)
                await FillAsync(tries[attempt], first.Answered, attempt, stopsEarly: false, cancellationToken);
            results.Add(Chosen($"{first.Name}, likeliest of {passes}", i => tries.MaxBy(one => one.Replies[i]?.Likelihood ?? 0)!));
            results.Add(Chosen($"{first.Name}, any of {passes}", i => tries.MaxBy(one => one.Right[i])!));
        }
        return results;

        Contender Chosen(string name, Func<int, Contender> choose) =>
            new(name, [.. questions.Select((_, i) => choose(i).Replies[i])], [.. questions.Select((_, i) => choose(i).Right[i])]);
    }

    /// <returns>Whether the mesh gets every part right when it is asked alone.</returns>
    private async Task<bool> AskPartsAsync(LabelledQuestion question, CancellationToken cancellationToken)
    {
        foreach (var part in question.Parts)
            if (await ask("mesh", part.Question, 0, null, cancellationToken) is var reply && !part.IsRight(reply.Text, reply.IsAtLimit))
                return false;
        return true;
    }

    private Task FillAsync(Contender one, int[] numbers, int attempt, bool stopsEarly, CancellationToken cancellationToken)
    {
        var title = attempt == 0 ? one.Name : $"{one.Name}, try {attempt + 1}";
        var bar = _bars.GetValueOrDefault(title) ?? (_bars[title] = progress(title, questions.Length));
        return ForEachAsync(numbers, async (i, stop) =>
        {
            var reply = await ask(one.Name, questions[i].Question, attempt, stopsEarly ? questions[i].StaysRight : null, stop);
            (one.Replies[i], one.Right[i]) = (reply, questions[i].IsRight(reply.Text, reply.IsAtLimit));
            bar(1);
        }, cancellationToken);
    }

    private Task ForEachAsync(IEnumerable<int> numbers, Func<int, CancellationToken, ValueTask> work, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(numbers, new ParallelOptions { MaxDegreeOfParallelism = rules.AtOnce, CancellationToken = cancellationToken }, work);

    private Contender Unasked(string name) => new(name, new Reply?[questions.Length], new bool[questions.Length]);
}
