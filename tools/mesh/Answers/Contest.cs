using Mesh.Tool.Learning;
using Spectre.Console;

namespace Mesh.Tool.Answers;

/// <summary>A way to answer, and its reply to each question.</summary>
internal sealed record Contender(string Name, Reply[] Replies, bool[] Right)
{
    public int RightCount => Right.Count(right => right);
}

/// <summary>Has the mesh and its experts answer the same questions.</summary>
/// <param name="atOnce">Questions that are under way at a time.</param>
internal sealed class Contest(CheckedQuestion[] questions, Func<string, string, int, CancellationToken, Task<Reply>> ask, int atOnce, ProgressContext progress)
{
    /// <summary>The passes of the mesh as whole answers of one model, rounded up. The gate may read the question and writes nothing: that counts as half.</summary>
    public static int PassesOf(Reply[] mesh) => (int)Math.Ceiling(0.5 + (double)mesh.Sum(reply => reply.Asked) / Math.Max(1, mesh.Sum(reply => reply.Tokens)));

    /// <param name="model">An expert's name, or "mesh".</param>
    public async Task<Contender> AloneAsync(string model, CancellationToken cancellationToken) => Judged(model, await AskAllAsync(model, 0, cancellationToken));

    /// <summary>
    /// The model gets more tries than its first. Of the two results the first takes the try that the model finds likeliest, as a client could. The second
    /// takes a right one if there is any: no way of choosing does better.
    /// </summary>
    public async Task<Contender[]> BestOfAsync(Contender first, int tries, CancellationToken cancellationToken)
    {
        List<Reply[]> all = [first.Replies];
        for (var attempt = 1; attempt < tries; attempt++)
            all.Add(await AskAllAsync(first.Name, attempt, cancellationToken));
        return
        [
            Judged($"{first.Name}, likeliest of {tries}", [.. questions.Select((_, i) => all.Select(replies => replies[i]).MaxBy(reply => reply.Likelihood)!)]),
            Judged($"{first.Name}, any of {tries}", [.. questions.Select((question, i) => all.Select(replies => replies[i]).MaxBy(reply => question.IsRight(reply.Text))!)]),
        ];
    }

    private Contender Judged(string name, Reply[] replies) => new(name, replies, [.. questions.Zip(replies, (question, reply) => question.IsRight(reply.Text))]);

    private async Task<Reply[]> AskAllAsync(string model, int attempt, CancellationToken cancellationToken)
    {
        var task = progress.AddTask(Markup.Escape(attempt == 0 ? model : $"{model}, try {attempt + 1}"), maxValue: questions.Length);
        var replies = new Reply[questions.Length];
        await Parallel.ForAsync(0, questions.Length, new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellationToken }, async (i, stop) =>
        {
            replies[i] = await ask(model, questions[i].Question, attempt, stop);
            task.Increment(1);
        });
        return replies;
    }
}
