namespace Mesh.Ensemble.Tests.Replay;

/// <summary>Milliseconds of a decode by its tokens, with logits for all. Between and behind the points they follow a line.</summary>
internal sealed class BatchTimes(params (int Tokens, double Milliseconds)[] points)
{
    /// <summary>To reduce one row of 128,256 logits to a sparse distribution, as measured.</summary>
    private const double Reduction = 0.27;

    /// <summary>As measured on two x64 cores with AVX-512.</summary>
    public static BatchTimes Of(string kernels) => kernels switch
    {
        "own" => new((1, 35.4), (2, 37.4), (3, 41.5), (4, 36.7), (6, 42.5), (8, 49), (12, 70.7), (16, 117.5), (32, 180.2)),
        _ => new((1, 41.4), (2, 56.5), (3, 83.8), (4, 77.6), (6, 119.9), (8, 133.3), (12, 181), (16, 222.9), (32, 350.5)),
    };

    public TimeSpan For(int tokens)
    {
        var upper = Array.FindIndex(points, 1, point => point.Tokens >= tokens) is >= 0 and var found ? found : points.Length - 1;
        var (from, to) = (points[upper - 1], points[upper]);
        var slope = (to.Milliseconds - from.Milliseconds) / (to.Tokens - from.Tokens);
        return TimeSpan.FromMilliseconds(from.Milliseconds + slope * (tokens - from.Tokens) + Reduction * tokens);
    }
}
