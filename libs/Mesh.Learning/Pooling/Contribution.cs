using Mesh.Contracts.Experts;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;
using Mesh.Statistics;

namespace Mesh.Learning.Pooling;

/// <summary>What one member shares of its feedback: the sums of each expert, capped. It depends on no other member, so taking it out of a pool is exact.</summary>
public static class Contribution
{
    /// <summary>For so many whole lessons a member counts at most, for each expert.</summary>
    public const double Cap = 500;

    /// <summary>The sums of fewer lessons say too much about each of them, and stay at home.</summary>
    public const double LeastLessons = 5;

    /// <summary>Those with the most feedback are shared.</summary>
    public const int MostExperts = 32;

    public const double MostNoise = 100;

    /// <summary>Every lesson rounds each sum by up to 1/131072; this covers far more lessons than a member keeps.</summary>
    private const double Rounding = 0.02;

    private const int Size = Features.Count;

    /// <summary>It passes <see cref="Fault"/>. Each lesson counts as <see cref="LessonWeights"/> says.</summary>
    /// <param name="noise">The standard deviation of Gaussian noise on every sum, 0 to <see cref="MostNoise"/>. One lesson moves a sum by at most 1.</param>
    /// <param name="random">Draws the noise. Whoever knows its seed can take the noise off.</param>
    public static Sums Of(IReadOnlyList<Lesson> lessons, double noise = 0, Random? random = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(noise);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(noise, MostNoise);
        var shared = Sums.Of(lessons).Experts.Where(e => e.Value.Weight >= LeastLessons && ExpertId.TryParse(e.Key, out _))
            .OrderByDescending(e => e.Value.Weight).Take(MostExperts);
        return new(shared.Select(e => KeyValuePair.Create(e.Key, Mended(noise == 0 ? e.Value : Noisy(e.Value, noise, random ?? Random.Shared)))));
    }

    /// <summary>Why no member that keeps the rules can have these sums, as a few words without a full stop; null if one can.</summary>
    public static string? Fault(Sums sums) =>
        sums.Experts.Count > MostExperts ? $"more than {MostExperts} experts"
        : !sums.Experts.Keys.All(name => ExpertId.TryParse(name, out _)) ? "a name that no expert can have"
        : sums.Experts.Values.Any(expert => expert.Weight > Cap) ? "sums above the cap"
        : sums.Experts.Values.Any(expert => Decompose(expert) is null) ? "sums that no feedback can give"
        : null;

    /// <summary>Scaled down as a whole, so that they still say the same.</summary>
    private static ExpertSums Capped(ExpertSums sums) => sums.Weight <= Cap ? sums : Scaled(sums, Cap / sums.Weight);

    internal static ExpertSums Scaled(ExpertSums sums, double factor) => new([.. sums.Numbers.ToArray().Select(number => (long)Math.Round(number * factor))]);

    private static ExpertSums Noisy(ExpertSums sums, double noise, Random random) => new([.. sums.Numbers.ToArray().Select(number =>
        number + (long)(ExpertSums.One * noise * random.NextNormal()))]);

    /// <summary>Noise makes sums impossible. They get just enough on the diagonal of A to be possible again, which acts like a larger ridge penalty.</summary>
    internal static ExpertSums Mended(ExpertSums sums)
    {
        for (var shift = 0L; ; shift += Math.Max(ExpertSums.One / 16, shift / 8))
        {
            var numbers = sums.Numbers.ToArray();
            for (var row = 0; row < Size; row++)
                numbers[row * (row + 3) / 2] += shift;
            if (Capped(new(numbers)) is var capped && Decompose(capped) is not null)
                return capped;
        }
    }

    /// <summary>
    /// Features and rewards lie between -1 and 1. So no diagonal entry of A is above the weight W, and <c>[A b; b' W]</c> is positive semidefinite: it is at least a sum of
    /// <c>w (x, r)(x, r)'</c>. Cholesky's decomposition tests that.
    /// </summary>
    /// <returns>The lower triangular factor; null if the sums are impossible.</returns>
    internal static double[,]? Decompose(ExpertSums sums)
    {
        var lower = new double[Size + 1, Size + 1];
        for (var row = 0; row <= Size; row++)
            for (var column = 0; column <= row; column++)
            {
                var rest = row < Size ? sums.A(row, column) : column < Size ? sums.B(column) : sums.Weight;
                if (row == column && rest > sums.Weight + Rounding)
                    return null;
                for (var k = 0; k < column; k++)
                    rest -= lower[row, k] * lower[column, k];
                if (row == column && !(rest + Rounding > 0))
                    return null;
                lower[row, column] = row == column ? Math.Sqrt(rest + Rounding) : rest / lower[column, column];
            }
        return lower;
    }
}
