namespace Mesh.Inference.Decoding;

/// <summary>
/// Learns which sizes of a batch are cheap. llama.cpp's repacked kernels take rows in fours and the rest one by one, so three tokens can take
/// longer than four. Whether they do depends on the weights' type and the processor. For one thread.
/// </summary>
internal sealed class BatchSizes
{
    /// <summary>Beyond this many tokens, three loose rows matter little.</summary>
    public const int MaxTokens = 64;

    private const int Rows = 4;

    /// <summary>Another size must give this many times the tokens a second.</summary>
    private const double MinGain = 1.04;

    /// <summary>Batches until a size is measured again. They double with each measurement.</summary>
    private const int MinInterval = 16, MaxInterval = 256;

    private readonly (double Seconds, long DueAt, int Interval)[] _sizes = new (double, long, int)[MaxTokens + 1];
    private long _batches;

    /// <summary>The size that gives the most real tokens a second, or one that is due to be measured.</summary>
    /// <param name="tokens">That wait, up to <see cref="MaxTokens"/>.</param>
    /// <param name="fillers">So many rows could be added.</param>
    /// <param name="mayCut">Some could wait for the next batch.</param>
    public int Choose(int tokens, int fillers, bool mayCut)
    {
        var (down, up) = (tokens / Rows * Rows, (tokens + Rows - 1) / Rows * Rows);
        (down, up) = (mayCut && down > 0 ? down : tokens, up - tokens <= fillers ? up : tokens);
        var (best, bestRate) = (tokens, 0.0);
        foreach (var size in (ReadOnlySpan<int>)[up, down, tokens])
        {
            if (_sizes[size].DueAt <= _batches)
                return size;
            var rate = Math.Min(size, tokens) / _sizes[size].Seconds / (size == tokens ? 1 : MinGain);
            if (rate > bestRate)
                (best, bestRate) = (size, rate);
        }
        return best;
    }

    /// <summary>Other programs only ever slow a batch down, so a shorter time counts for more.</summary>
    public void Learn(int size, TimeSpan took)
    {
        var ((mean, _, interval), seconds) = (_sizes[size], took.TotalSeconds);
        mean = mean == 0 ? seconds : seconds < mean ? mean + (seconds - mean) * 0.75 : mean + (Math.Min(seconds, 2 * mean) - mean) / 4;
        interval = Math.Clamp(2 * interval, MinInterval, MaxInterval);
        _sizes[size] = (mean, ++_batches + interval, interval);
    }
}
