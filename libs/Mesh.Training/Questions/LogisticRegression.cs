using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Ensemble.Gating;

namespace Mesh.Training.Questions;

/// <summary>Multinomial logistic regression on standardised states, with an L2 penalty. Every expert's questions together count the same, however many they are.</summary>
internal sealed class LogisticRegression
{
    private readonly int _experts, _width;
    private readonly double[] _mean, _spread;
    private readonly (double[] Features, int Expert, double Weight)[] _rows;

    /// <summary>Expert by expert, a weight for each feature and then the bias.</summary>
    private readonly double[] _weights;

    /// <param name="questions">One at least of every expert.</param>
    public LogisticRegression(IReadOnlyList<ReadQuestion> questions, int experts)
    {
        (_experts, _width) = (experts, questions[0].State.Length);
        _mean = [.. Enumerable.Range(0, _width).Select(i => questions.Average(q => (double)q.State[i]))];
        // A number that hardly varies would magnify the rounding of another processor.
        _spread = [.. _mean.Select((mean, i) => Math.Sqrt(questions.Average(q => Math.Pow(q.State[i] - mean, 2))) + 1e-3 / Math.Sqrt(_width))];
        var counts = questions.CountBy(q => q.Expert).ToDictionary();
        _rows = [.. questions.Select(q => (Features(q.State), q.Expert, 1.0 / experts / counts[q.Expert]))];
        _weights = new double[experts * (_width + 1)];
    }

    /// <summary>Goes on from the last fit, which is near where the penalties are.</summary>
    public void Fit(double penalty, CancellationToken cancellationToken) => Minimiser.Run(_weights, (at, gradient) => Loss(at, penalty, gradient), cancellationToken);

    /// <summary>Of each expert, in nats.</summary>
    public double[] LogProbabilities(float[] state)
    {
        var logs = new double[_experts];
        Predict(_weights, Features(state), logs);
        return logs;
    }

    /// <summary>The same map for states as they come: mean and spread are part of its weights.</summary>
    public QuestionMap ToMap(string reader, double askedShare)
    {
        var (weights, biases) = (new float[_experts * _width], new float[_experts]);
        for (var expert = 0; expert < _experts; expert++)
        {
            var own = Of(_weights, expert);
            var bias = own[_width];
            for (var i = 0; i < _width; i++)
                bias -= (weights[expert * _width + i] = (float)(own[i] / _spread[i])) * _mean[i];
            biases[expert] = (float)bias;
        }
        return new(reader, askedShare, biases, MemoryMarshal.AsBytes(weights.AsSpan()).ToArray());
    }

    private double Loss(double[] weights, double penalty, double[] gradient)
    {
        TensorPrimitives.Multiply(weights, penalty, gradient);
        for (var expert = 0; expert < _experts; expert++)
            Of(gradient, expert)[_width] = 0;   // biases are free
        var loss = TensorPrimitives.Dot<double>(weights, gradient) / 2;
        var logs = new double[_experts];
        foreach (var (features, right, weight) in _rows)
        {
            Predict(weights, features, logs);
            loss -= weight * logs[right];
            for (var expert = 0; expert < _experts; expert++)
                TensorPrimitives.MultiplyAdd(features, weight * (Math.Exp(logs[expert]) - (expert == right ? 1 : 0)), Of(gradient, expert), Of(gradient, expert));
        }
        return loss;
    }

    private void Predict(double[] weights, double[] features, double[] logs)
    {
        for (var expert = 0; expert < _experts; expert++)
            logs[expert] = TensorPrimitives.Dot<double>(Of(weights, expert), features);
        var (most, sum) = (logs.Max(), 0.0);
        foreach (var log in logs)
            sum += Math.Exp(log - most);
        TensorPrimitives.Subtract(logs, most + Math.Log(sum), logs);
    }

    private Span<double> Of(double[] weights, int expert) => weights.AsSpan(expert * (_width + 1), _width + 1);

    private double[] Features(float[] state) => [.. state.Select((value, i) => (value - _mean[i]) / _spread[i]), 1];
}
