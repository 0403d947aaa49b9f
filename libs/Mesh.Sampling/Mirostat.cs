namespace Mesh.Sampling;

/// <summary>Mirostat (Basu and others, 2021) cuts the distribution so that the text keeps a mean surprisal.</summary>
/// <param name="Version">1 or 2: the paper's first or second algorithm.</param>
/// <param name="Tau">The surprisal to keep, in bits.</param>
/// <param name="Eta">The learning rate.</param>
public sealed record MirostatOptions(int Version, float Tau, float Eta);

/// <summary>Applies <see cref="MirostatOptions"/> to one text. Not safe for concurrent use.</summary>
internal sealed class Mirostat(MirostatOptions options)
{
    /// <summary>The first version estimates Zipf's exponent from so many tokens.</summary>
    private const int Estimated = 100;

    /// <summary>The paper's mu: the greatest surprisal that is allowed, in bits.</summary>
    public double Limit { get; set; } = 2.0 * options.Tau;

    /// <summary>How many of the heaviest candidates may be drawn; at least 1.</summary>
    public int Kept(CandidateHeap candidates, int vocabularySize)
    {
        if (options.Version == 1)
            return Math.Clamp(int.CreateSaturating(ZipfCount(candidates, vocabularySize)), 1, candidates.Count);
        var (kept, least) = (1, candidates.Mass * Math.Pow(2, -Limit));
        while (kept < candidates.Count && candidates.At(kept).Weight >= least)
            kept++;
        return kept;
    }

    /// <param name="probability">With which the newest token was drawn; above 0.</param>
    public void Observe(double probability) => Limit -= options.Eta * (-Math.Log2(probability) - options.Tau);

    private double ZipfCount(CandidateHeap candidates, int vocabularySize)
    {
        var (products, squares) = (0.0, 0.0);
        for (var rank = 1; rank < Math.Min(candidates.Count, Estimated) && candidates.At(rank).Weight > 0; rank++)
        {
            var step = Math.Log((rank + 1.0) / rank);
            products += step * Math.Log(candidates.At(rank - 1).Weight / candidates.At(rank).Weight);
            squares += step * step;
        }
        var exponent = products / squares;
        return Math.Pow((exponent - 1) * Math.Pow(2, Limit) / (1 - Math.Pow(vocabularySize, 1 - exponent)), 1 / exponent);
    }
}
