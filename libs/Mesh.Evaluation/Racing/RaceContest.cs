using Mesh.Contracts.Requests;

namespace Mesh.Evaluation.Racing;

/// <summary>Has each question answered once and by a race. It asks one at a time, because a race needs idle replicas.</summary>
public static class RaceContest
{
    /// <param name="question">Its number.</param>
    /// <param name="maxTokens">Null: the router's limit.</param>
    public delegate Task<TimedReply> AskRace(int question, int samples, int? maxTokens);

    /// <param name="time">No question starts after it. Null: all are asked.</param>
    public static async Task<RaceResults> RunAsync(
        int questions, int samples, int? maxTokens, TimeSpan? time, AskRace ask, TimeProvider clock, Action<int> progress)
    {
        var (order, start) = (Enumerable.Range(0, questions).ToArray(), clock.GetTimestamp());
        new Random(1).Shuffle(order);
        List<(TimedReply One, TimedReply Race)> pairs = [];
        // A model that is not loaded has no idle replica, and its load is no part of an answer's time.
        await ask(order[0], samples: 1, maxTokens: 1);
        foreach (var i in order.TakeWhile((_, asked) => asked == 0 || time is null || clock.GetElapsedTime(start) < time))
        {
            pairs.Add((await ask(i, samples: 1, maxTokens), await ask(i, samples, maxTokens)));
            progress(1);
        }
        return new(samples, pairs, questions);
    }
}

/// <param name="Tokens">Of the answer that was sent, with its thought.</param>
/// <param name="Report">Null unless a race was asked for.</param>
public sealed record TimedReply(bool IsRight, bool IsAtLimit, TimeSpan Time, int Tokens, RaceReport? Report)
{
    public int AllTokens => Tokens + (Report?.Samples.Where(sample => !sample.Chosen).Sum(sample => sample.Tokens) ?? 0);
}
