using Mesh.Statistics;

namespace Mesh.Evaluation.Contests;

/// <summary>A way to answer, and its reply to each question of the file.</summary>
/// <param name="Replies">Null where it was not asked.</param>
public sealed record Contender(string Name, Reply?[] Replies, bool[] Right)
{
    public int RightCount => Right.Count(right => right);

    public int Tokens => Replies.Sum(reply => reply?.Tokens ?? 0);

    /// <summary>The numbers of the questions that it was asked.</summary>
    public int[] Answered => [.. Enumerable.Range(0, Replies.Length).Where(i => Replies[i] is not null)];

    /// <summary>The one with the most right answers, of those that were asked the most questions.</summary>
    public static Contender? BestOf(IEnumerable<Contender> all) => all.MaxBy(one => (one.Answered.Length, one.RightCount));

    /// <param name="numbers">Questions that both were asked.</param>
    public Lead LeadOver(Contender rival, int[] numbers) =>
        new(numbers.Count(i => Right[i] && !rival.Right[i]), numbers.Count(i => !Right[i] && rival.Right[i]), numbers.Length);
}

/// <summary>Two contenders on the same questions.</summary>
/// <param name="Won">Questions that only the first got right.</param>
/// <param name="Lost">Those that only the second did.</param>
public readonly record struct Lead(int Won, int Lost, int Questions)
{
    /// <summary>It is tested after every round, so one test must be stricter than the 95 % that the results show.</summary>
    private static readonly double Strict = Critical.Z(0.99);

    /// <summary>The first is ahead beyond chance, by McNemar's test.</summary>
    public bool IsSettled => Won - Lost > Strict * Math.Sqrt(Won + Lost);

    /// <summary>With the 95 % interval.</summary>
    public Estimate Points
    {
        get
        {
            var interval = Interval.OfPairs(Won, Lost, Questions);
            return new(100.0 * (Won - Lost) / Questions, 100 * Math.Max(-1, interval.Low), 100 * Math.Min(1, interval.High));
        }
    }
}
