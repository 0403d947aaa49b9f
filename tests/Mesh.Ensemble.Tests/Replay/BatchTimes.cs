namespace Mesh.Ensemble.Tests.Replay;

/// <summary>Milliseconds of a decode by its tokens, with logits for all. Between and behind the points they follow a line.</summary>
internal sealed class BatchTimes(params (int Tokens, double Milliseconds)[] points)
{
    /// <summary>To reduce one row of logits to a sparse distribution.</summary>
    private const double Reduction = 0.15;

    public static BatchTimes Of(string kernels) => kernels switch
    {
        "own" => new((1, 28), (2, 28.84), (3, 30.8), (4, 33.6), (6, 40.6), (8, 47.6), (12, 64.4), (16, 81.2), (32, 148.4)),
        _ => new((1, 36), (2, 55), (3, 80), (4, 66), (5, 92), (6, 116), (7, 140), (8, 135), (11, 205), (12, 170), (15, 240), (16, 190), (17, 216), (32, 350)),
    };

    public TimeSpan For(int tokens)
    {
        var upper = Array.FindIndex(points, 1, point => point.Tokens >= tokens) is >= 0 and var found ? found : points.Length - 1;
        var (from, to) = (points[upper - 1], points[upper]);
        var slope = (to.Milliseconds - from.Milliseconds) / (to.Tokens - from.Tokens);
        return TimeSpan.FromMilliseconds(from.Milliseconds + slope * (tokens - from.Tokens) + Reduction * tokens);
    }
}
