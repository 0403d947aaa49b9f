using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>
/// All that one expert's regression needs of its feedback: <c>A = sum w x x'</c> (the lower triangle, row by row) and <c>b = sum w r x</c>, 560 numbers. They are whole
/// numbers in units of 1/<see cref="One"/>, so that sums are the same in any order and a subtraction is exact.
/// </summary>
public sealed class ExpertSums : IEquatable<ExpertSums>
{
    public const int Triangle = Features.Count * (Features.Count + 1) / 2;
    public const int Count = Triangle + Features.Count;
    public const long One = 1 << 16;

    private readonly long[] _numbers;

    public ExpertSums() => _numbers = new long[Count];

    /// <exception cref="ArgumentException">They are not <see cref="Count"/>.</exception>
    public ExpertSums(ReadOnlySpan<long> numbers) =>
        _numbers = numbers.Length == Count ? numbers.ToArray() : throw new ArgumentException($"An expert has {Count} sums, not {numbers.Length}.", nameof(numbers));

    /// <summary>A, then b.</summary>
    public ReadOnlySpan<long> Numbers => _numbers;

    /// <summary>For how many whole lessons it stands: the first feature is a constant.</summary>
    public double Weight => _numbers[0] / (double)One / (Features.Constant * Features.Constant);

    public double A(int row, int column) => (double)_numbers[row >= column ? row * (row + 1) / 2 + column : column * (column + 1) / 2 + row] / One;

    public double B(int row) => (double)_numbers[Triangle + row] / One;

    public ExpertSums Plus(ExpertSums other) => new([.. _numbers.Zip(other._numbers, (a, b) => checked(a + b))]);

    public ExpertSums Minus(ExpertSums other) => new([.. _numbers.Zip(other._numbers, (a, b) => checked(a - b))]);

    public bool Equals(ExpertSums? other) => other is not null && Numbers.SequenceEqual(other.Numbers);

    public override bool Equals(object? obj) => Equals(obj as ExpertSums);

    public override int GetHashCode() => HashCode.Combine(_numbers[0], _numbers[Triangle]);

    /// <summary>Only while the sums are made: afterwards they do not change.</summary>
    internal void Add(ReadOnlySpan<float> features, double reward, double weight)
    {
        var at = 0;
        for (var row = 0; row < Features.Count; row++)
        {
            var scaled = weight * One * features[row];
            for (var column = 0; column <= row; column++)
                _numbers[at++] += (long)Math.Round(scaled * features[column]);
            _numbers[Triangle + row] += (long)Math.Round(scaled * reward);
        }
    }
}
