using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;

namespace Mesh.Evaluation.Audits;

/// <summary>The greatest differences between models that are equal but for how they compute.</summary>
public sealed class HonestDifferences
{
    /// <summary>Answers and scores that were compared.</summary>
    public int Count { get; private set; }

    /// <summary>Of all comparisons, each difference for itself.</summary>
    public PrintComparison Greatest { get; private set; } = new(0, Score: 0);

    /// <summary>For each pair of kernels, then for each way of reading: which one answers, which one audits.</summary>
    /// <param name="sessions">Of each kernel, as <see cref="Reading.AllAsync"/> gives them, model by model.</param>
    public static IReadOnlyList<(string Answers, string Audits, HonestDifferences Differences)> Of(
        IReadOnlyList<(string Kernels, IReadOnlyList<Exchange[]> Sessions)> sessions, int texts)
    {
        var pairs = sessions.SelectMany(a => sessions.Select(b => (a.Kernels, b.Kernels, new HonestDifferences()))).ToArray();
        var readings = Reading.All.Select(r => (r.Name, Reading.All[0].Name, new HonestDifferences())).ToArray();
        var perModel = Reading.All.Count * texts;
        // A model at a time: decoded, the answers of all of them take a lot of memory.
        for (var first = 0; first < sessions[0].Sessions.Count; first += perModel)
        {
            var read = sessions.Select(s => s.Sessions.Skip(first).Take(perModel).Select(steps => SessionReplay.Read(steps).Segments[0]).ToArray()).ToArray();
            for (var pair = 0; pair < pairs.Length; pair++)
                for (var i = 0; i < perModel; i++)
                    foreach (var comparison in Compare(read[pair / sessions.Count][i], read[pair % sessions.Count][i % texts]))
                    {
                        pairs[pair].Item3.Add(comparison);
                        readings[i / texts].Item3.Add(comparison);
                    }
        }
        return [.. pairs, .. readings];
    }

    private static IEnumerable<PrintComparison> Compare(ReplaySegment claimed, ReplaySegment equal)
    {
        for (var i = 0; i < claimed.Tokens.Count; i++)
        {
            foreach (var distribution in claimed.Tokens[i].Distributions)
                yield return PrintComparison.Of(i, distribution, equal.Tokens[i].Distributions[0]);
            foreach (var score in claimed.Tokens[i].Scores)
                yield return PrintComparison.OfScore(i - 1, score, equal.Tokens[i].Scores[0]);
        }
    }

    private void Add(PrintComparison c)
    {
        Count++;
        Greatest = new(
            0, Math.Max(Greatest.Divergence, c.Divergence), Math.Max(Greatest.Worst, c.Worst), Math.Max(Greatest.First, c.First), Math.Max(Greatest.Score ?? 0, c.Score ?? 0));
    }
}
