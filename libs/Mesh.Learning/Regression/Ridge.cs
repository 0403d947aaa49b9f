using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>One solved ridge regression: <c>theta = centre + (A + penalty I)^-1 (b - A centre)</c>, by Cholesky's decomposition.</summary>
public sealed class Ridge
{
    private const int Size = Features.Count;

    private readonly double[] _lower = new double[Size * Size];
    private readonly double[] _theta = new double[Size];

    /// <param name="penalty">Above 0.</param>
    /// <param name="centre">What it believes where it has no feedback; empty for 0.</param>
    public Ridge(ExpertSums sums, double penalty, ReadOnlySpan<double> centre = default)
    {
        for (var row = 0; row < Size; row++)
        {
            for (var column = 0; column <= row; column++)
            {
                var rest = sums.A(row, column) + (row == column ? penalty : 0);
                for (var k = 0; k < column; k++)
                    rest -= _lower[row * Size + k] * _lower[column * Size + k];
                // True sums never leave less than the penalty; rounded or noisy ones may.
                _lower[row * Size + column] = row == column ? Math.Sqrt(Math.Max(rest, penalty)) : rest / _lower[column * Size + column];
            }
            _theta[row] = sums.B(row) + (centre.IsEmpty ? 0 : penalty * centre[row]);
        }
        Forward(_theta);
        for (var row = Size - 1; row >= 0; row--)
        {
            for (var k = row + 1; k < Size; k++)
                _theta[row] -= _lower[k * Size + row] * _theta[k];
            _theta[row] /= _lower[row * Size + row];
        }
    }

    /// <summary>One for each feature.</summary>
    public ReadOnlySpan<double> Theta => _theta;

    /// <summary>The expected reward.</summary>
    public double Predict(ReadOnlySpan<float> features)
    {
        var sum = 0.0;
        for (var i = 0; i < Size; i++)
            sum += _theta[i] * features[i];
        return sum;
    }

    /// <summary><c>x' (A + penalty I)^-1 x</c>: the variance of the prediction, where a reward has variance 1.</summary>
    public double Variance(ReadOnlySpan<float> features)
    {
        Span<double> solved = stackalloc double[Size];
        for (var i = 0; i < Size; i++)
            solved[i] = features[i];
        Forward(solved);
        var sum = 0.0;
        foreach (var value in solved)
            sum += value * value;
        return sum;
    }

    private void Forward(Span<double> vector)
    {
        for (var row = 0; row < Size; row++)
        {
            var lower = _lower.AsSpan(row * Size, row + 1);
            var rest = vector[row];
            for (var k = 0; k < row; k++)
                rest -= lower[k] * vector[k];
            vector[row] = rest / lower[row];
        }
    }
}
