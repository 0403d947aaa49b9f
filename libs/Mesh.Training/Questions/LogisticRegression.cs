using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Ensemble.Gating;

namespace Mesh.Training.Questions;

/// <summary>Multinomial logistic regression on standardised features, with an L2 penalty.</summary>
internal sealed class LogisticRegression
{
    private readonly int _classes, _width;
    private readonly Standardiser _scale;
    private readonly (float[] Features, int Class, double Weight)[] _rows;

    /// <summary>Class by class, a weight for each feature and then the bias.</summary>
    private readonly double[] _weights;

    /// <param name="rows">At least one.</param>
    /// <param name="balance">From 0, where every row counts the same, to 1, where every class does.</param>
    public LogisticRegression(IReadOnlyList<(float[] Features, int Class)> rows, int classes, double balance)
    {
        (_classes, _width, _scale) = (classes, rows[0].Features.Length, new([.. rows.Select(row => row.Features)]));
        var weights = rows.CountBy(row => row.Class).ToDictionary(count => count.Key, count => Math.Pow(count.Value, -balance));
        var total = rows.Sum(row => weights[row.Class]);
        _rows = [.. rows.Select(row => (Features(row.Features), row.Class, weights[row.Class] / total))];
        _weights = new double[classes * (_width + 1)];
    }

    /// <summary>Goes on from the last fit, which is near where the penalties are.</summary>
    public void Fit(double penalty, CancellationToken cancellationToken, int steps = Minimiser.MostSteps) =>
        Minimiser.Run(_weights, (at, gradient) => Loss(at, penalty, gradient), cancellationToken, steps);

    /// <summary>Of each class, in nats.</summary>
    public double[] LogProbabilities(float[] features)
    {
        var logs = new double[_classes];
        Predict(Narrow(_weights), Features(features), logs);
        return logs;
    }

    /// <summary>The same map for features as they come: mean and spread are part of its weights.</summary>
    public LinearMap ToMap()
    {
        var (weights, biases) = (Narrow(_weights), new float[_classes]);
        var raw = new float[_classes * _width];
        for (var i = 0; i < _classes; i++)
            biases[i] = Of(weights, i)[_width] + _scale.Unfold(Of(weights, i)[.._width], raw.AsSpan(i * _width, _width));
        return new(biases, MemoryMarshal.AsBytes(raw.AsSpan()).ToArray());
    }

    /// <summary>Single precision halves the memory and the time of the many rows.</summary>
    private static float[] Narrow(double[] values) => Array.ConvertAll(values, value => (float)value);

    private double Loss(double[] at, double penalty, double[] gradient)
    {
        TensorPrimitives.Multiply(at, penalty, gradient);
        for (var i = 1; i <= _classes; i++)
            gradient[i * (_width + 1) - 1] = 0;   // biases are free
        var (loss, weights, slopes, logs) = (TensorPrimitives.Dot<double>(at, gradient) / 2, Narrow(at), new float[at.Length], new double[_classes]);
        foreach (var (features, right, weight) in _rows)
        {
            Predict(weights, features, logs);
            loss -= weight * logs[right];
            for (var i = 0; i < _classes; i++)
                TensorPrimitives.MultiplyAdd(features, (float)(weight * (Math.Exp(logs[i]) - (i == right ? 1 : 0))), Of(slopes, i), Of(slopes, i));
        }
        for (var i = 0; i < slopes.Length; i++)
            gradient[i] += slopes[i];
        return loss;
    }

    private void Predict(float[] weights, float[] features, double[] logs)
    {
        for (var i = 0; i < _classes; i++)
            logs[i] = TensorPrimitives.Dot<float>(Of(weights, i), features);
        var (most, sum) = (logs.Max(), 0.0);
        foreach (var log in logs)
            sum += Math.Exp(log - most);
        TensorPrimitives.Subtract(logs, most + Math.Log(sum), logs);
    }

    private Span<float> Of(float[] weights, int number) => weights.AsSpan(number * (_width + 1), _width + 1);

    private float[] Features(float[] raw) => [.. _scale.Apply(raw), 1];
}
