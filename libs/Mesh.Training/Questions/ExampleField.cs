using System.Numerics.Tensors;

namespace Mesh.Training.Questions;

/// <summary>
/// The field of an expert, as a few example questions describe it: a ridge regression that tells their states from those of other questions. It is solved in closed
/// form, which also gives what each question would have scored had it been left out (Rifkin and Lippert 2007). Those scores set the field's border.
/// </summary>
public sealed class ExampleField
{
    /// <summary>Other questions that are looked at. The fit takes their number cubed.</summary>
    public const int MaxOthers = 512;

    private const double Penalty = 2, BiasFeature = 0.1;

    /// <summary>The lowest border, as a share of what an example scores. Lower takes more of the field, and more of other fields.</summary>
    private const double LowBorder = 0.55;

    /// <summary>The border is raised until only this share of the other questions lies inside: for a trusted expert, and for one that may lie.</summary>
    private const double TrustedShare = 0.02, ClaimedShare = 0.01;

    /// <summary>A trusted expert's border is raised no further, so that it keeps most of its field.</summary>
    private const double HighBorder = 0.85;

    /// <summary>Where more than <see cref="Overlap"/> of the other questions score this share of what an example does, they are of the same field.</summary>
    private const double SameField = 0.6, Overlap = 0.08;

    /// <summary>How fast <see cref="ChanceOf"/> rises at the border.</summary>
    private const double Steepness = 30;

    /// <summary>Examples that score less are no more like each other than like other questions.</summary>
    private const double MinScore = 0.03;

    private readonly Standardiser _scale;
    private readonly float[] _weights;
    private readonly float[][] _examples;
    private readonly double _bias, _typical;

    /// <summary>The score of each other question when it is left out, as a share of what an example scores.</summary>
    private readonly double[] _others;

    private double _border = LowBorder;

    private ExampleField(IReadOnlyList<float[]> examples, IReadOnlyList<float[]> others)
    {
        _scale = new([.. examples, .. others]);
        var rows = examples.Concat(others).Select(state => Direction(state)).ToArray();
        var inverse = InverseFactor(rows);
        _examples = rows[..examples.Count];
        // With the inverse factor M, the inverse of the kernel is M' M, and the wanted scores are 1 for the examples and 0 for the rest.
        var (solution, diagonal, leftOut) = (new double[rows.Length], new double[rows.Length], new double[rows.Length]);
        foreach (var row in inverse)
        {
            TensorPrimitives.MultiplyAdd(row, row.Take(examples.Count).Sum(), solution.AsSpan(0, row.Length), solution.AsSpan(0, row.Length));
            TensorPrimitives.MultiplyAdd(row, row, diagonal.AsSpan(0, row.Length), diagonal.AsSpan(0, row.Length));
        }
        _weights = new float[rows[0].Length];
        for (var i = 0; i < rows.Length; i++)
        {
            TensorPrimitives.MultiplyAdd(rows[i], (float)solution[i], _weights, _weights);
            leftOut[i] = (i < examples.Count ? 1 : 0) - solution[i] / diagonal[i];
        }
        (_bias, _typical) = (BiasFeature * solution.Sum(), leftOut[..examples.Count].Average());
        _others = [.. leftOut[examples.Count..].Select(score => score / _typical)];
    }

    /// <summary>For an expert that people trust. Other questions that lie well inside its field are taken to be of it, so it may share a field with another expert.</summary>
    /// <param name="examples">The reader's last states after 2 or more questions.</param>
    /// <param name="others">The same after up to <see cref="MaxOthers"/> other questions.</param>
    /// <returns>Null where the examples have nothing in common.</returns>
    public static ExampleField? Trusted(IReadOnlyList<float[]> examples, IReadOnlyList<float[]> others)
    {
        var field = new ExampleField(examples, others);
        if (field._typical > 0 && others.Where((_, i) => field._others[i] < SameField).ToList() is { Count: > 0 } outside && outside.Count < others.Count * (1 - Overlap))
            field = new(examples, outside);
        field._border = Math.Clamp(field.BorderFor(TrustedShare), LowBorder, HighBorder);
        return field._typical >= MinScore ? field : null;
    }

    /// <summary>For an expert that may lie.</summary>
    /// <returns>Null unless the examples describe one field, and hardly any of the other questions lie in it.</returns>
    /// <inheritdoc cref="Trusted"/>
    public static ExampleField? Claimed(IReadOnlyList<float[]> examples, IReadOnlyList<float[]> others)
    {
        var field = new ExampleField(examples, others);
        field._border = Math.Max(field.BorderFor(ClaimedShare), LowBorder);
        return field is { _typical: >= MinScore, _border: < 1 } ? field : null;
    }

    /// <summary>How deep in the field a question lies: 1 at the border, up to about 2 for one like the examples, about 0 for others.</summary>
    /// <exception cref="ArgumentException">The state is of another model.</exception>
    public double DepthOf(ReadOnlySpan<float> state) => (TensorPrimitives.Dot<float>(Direction(state), _weights) + _bias) / (_border * _typical);

    /// <summary>The index of the example that is most like a question.</summary>
    public int NearestTo(ReadOnlySpan<float> state)
    {
        var direction = Direction(state);
        return _examples.Index().MaxBy(example => TensorPrimitives.Dot<float>(example.Item, direction)).Index;
    }

    /// <summary>The probability that a question of this <see cref="DepthOf"/> is of the field.</summary>
    public static double ChanceOf(double depth) => 1 / (1 + Math.Exp(Steepness * (1 - depth)));

    /// <summary>The inverse of the Cholesky factor of the penalised kernel, as the rows of a lower triangle.</summary>
    private static double[][] InverseFactor(float[][] rows)
    {
        var (factor, inverse) = (new double[rows.Length][], new double[rows.Length][]);
        for (var i = 0; i < rows.Length; i++)
        {
            (factor[i], inverse[i]) = (new double[i + 1], new double[i + 1]);
            for (var j = 0; j <= i; j++)
            {
                var rest = TensorPrimitives.Dot<float>(rows[i], rows[j]) + BiasFeature - TensorPrimitives.Dot<double>(factor[i].AsSpan(0, j), factor[j].AsSpan(0, j));
                factor[i][j] = j == i ? Math.Sqrt(rest + Penalty) : rest / factor[j][j];
            }
            inverse[i][i] = 1;
            for (var j = 0; j < i; j++)
                TensorPrimitives.MultiplyAdd(inverse[j], -factor[i][j], inverse[i].AsSpan(0, j + 1), inverse[i].AsSpan(0, j + 1));
            TensorPrimitives.Divide(inverse[i], factor[i][i], inverse[i]);
        }
        return inverse;
    }

    private double BorderFor(double share) => _others.OrderDescending().ElementAt((int)(share * _others.Length));

    private float[] Direction(ReadOnlySpan<float> state)
    {
        var scaled = _scale.Apply(state);
        TensorPrimitives.Divide(scaled, Math.Max(TensorPrimitives.Norm<float>(scaled), float.Epsilon), scaled);
        return scaled;
    }
}
