namespace Mesh.Learning.Lessons;

/// <summary>How much each lesson counts beside the others: old ones fade, and one person cannot outvote the rest by giving many.</summary>
public static class LessonWeights
{
    /// <summary>After so many days a lesson counts half.</summary>
    public const double HalfLife = 30;

    /// <summary>Everybody may count for so many lessons, however few the others gave.</summary>
    public const double LeastCap = 20;

    /// <summary>One for each lesson, 0 to 1. Age is counted in whole days back from the newest, so every router gets the same, and an idle mesh forgets nothing.</summary>
    public static double[] Of(IReadOnlyList<Lesson> lessons)
    {
        if (lessons.Count == 0)
            return [];
        var today = lessons.Max(DayOf);
        var weights = lessons.Select(l => l.Weight * Math.Pow(0.5, (today - DayOf(l)) / HalfLife)).ToArray();
        var totals = new Dictionary<string, double>();
        for (var i = 0; i < weights.Length; i++)
            totals[lessons[i].Person] = totals.GetValueOrDefault(lessons[i].Person) + weights[i];
        var cap = CapOf(totals.Values);
        for (var i = 0; i < weights.Length; i++)
            if (totals[lessons[i].Person] is var total && total > cap)
                weights[i] *= cap / total;
        return weights;
    }

    /// <summary>Twice what the median person counts for. So somebody who is alone is not held back.</summary>
    private static double CapOf(IEnumerable<double> totals)
    {
        var sorted = totals.Order().ToList();
        return Math.Max(LeastCap, sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]);
    }

    private static long DayOf(Lesson lesson) => lesson.At.UtcTicks / TimeSpan.TicksPerDay;
}
