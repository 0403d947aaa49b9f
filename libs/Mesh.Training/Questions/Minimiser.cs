using System.Numerics.Tensors;

namespace Mesh.Training.Questions;

/// <summary>Finds the least of a smooth convex function by L-BFGS (Nocedal 1980). The same function gives the same steps.</summary>
internal static class Minimiser
{
    public const int MostSteps = 300;

    private const int Remembered = 10, MostHalvings = 30;
    private const double Flat = 1e-5;

    /// <param name="at">Where to begin; it holds the result.</param>
    /// <param name="function">The value at its first argument. It writes the gradient to its second.</param>
    public static void Run(double[] at, Func<double[], double[], double> function, CancellationToken cancellationToken, int steps = MostSteps)
    {
        var history = new List<(double[] Step, double[] Change)>();
        var (gradient, next) = (new double[at.Length], new double[at.Length]);
        var value = function(at, gradient);
        for (var step = 0; step < steps && TensorPrimitives.Norm<double>(gradient) > Flat; step++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (uphill, nextGradient, before) = (Uphill(gradient, history), new double[at.Length], value);
            var slope = TensorPrimitives.Dot<double>(uphill, gradient);
            for (var halvings = 0; ; halvings++)
            {
                if (halvings == MostHalvings)
                    return;   // rounding hides what is left to gain
                var length = Math.ScaleB(1, -halvings);
                TensorPrimitives.MultiplyAdd(uphill, -length, at, next);
                if ((value = function(next, nextGradient)) <= before - 1e-4 * length * slope)
                    break;
            }
            TensorPrimitives.Subtract<double>(next, at, uphill);
            TensorPrimitives.Subtract<double>(nextGradient, gradient, gradient);
            if (TensorPrimitives.Dot<double>(uphill, gradient) > 0)
                history = [.. history.TakeLast(Remembered - 1), (uphill, gradient)];
            next.CopyTo(at, 0);
            gradient = nextGradient;
        }
    }

    /// <summary>The gradient, divided by the curvature that the last steps have shown.</summary>
    private static double[] Uphill(double[] gradient, List<(double[] Step, double[] Change)> history)
    {
        double[] way = [.. gradient];
        var parts = new double[history.Count];
        for (var i = history.Count - 1; i >= 0; i--)
        {
            parts[i] = Dot(history[i].Step, way) / Dot(history[i].Step, history[i].Change);
            TensorPrimitives.MultiplyAdd(history[i].Change, -parts[i], way, way);
        }
        if (history is [.., var (step, change)])
            TensorPrimitives.Multiply(way, Dot(step, change) / Dot(change, change), way);
        for (var i = 0; i < history.Count; i++)
            TensorPrimitives.MultiplyAdd(history[i].Step, parts[i] - Dot(history[i].Change, way) / Dot(history[i].Step, history[i].Change), way, way);
        return way;
    }

    private static double Dot(double[] first, double[] second) => TensorPrimitives.Dot<double>(first, second);
}
