using Mesh.Inference.Loading;

namespace Mesh.Inference.Decoding;

/// <summary>How fast decodes have been lately. Written by the decode thread, read by any.</summary>
internal sealed class SpeedMeter
{
    private const float Weight = 1 / 8f;
    private const int LeastPrompt = 32;
    private float _promptToken, _token;   // seconds; 0 until one is measured
    private Speed _guess;

    public Speed Speed => new(
        Volatile.Read(ref _promptToken) is > 0 and var prompt ? 1 / prompt : _guess.Prompt, Volatile.Read(ref _token) is > 0 and var token ? 1 / token : _guess.Generated);

    /// <summary>Forgets what was measured. The guess holds until the next measurement.</summary>
    public void Guess(Speed speed) => (_guess, _promptToken, _token) = (speed, 0, 0);

    /// <summary>A batch with a single session's tokens; others say nothing of what one gets.</summary>
    public void Learn(int tokens, TimeSpan took)
    {
        if (tokens == 1)
            Learn(ref _token, (float)took.TotalSeconds);
        else if (tokens >= LeastPrompt)
            Learn(ref _promptToken, (float)took.TotalSeconds / tokens);
    }

    private static void Learn(ref float mean, float seconds) => Volatile.Write(ref mean, mean > 0 ? mean + (seconds - mean) * Weight : seconds);
}
