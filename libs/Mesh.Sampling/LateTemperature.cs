namespace Mesh.Sampling;

/// <summary>XTC ("exclude top choices", Weidmann 2024): of the tokens with at least the threshold's probability, only the least probable stays.</summary>
/// <param name="Probability">Of doing so for a token; above 0 to 1.</param>
/// <param name="Threshold">0 to 0.5.</param>
public sealed record XtcOptions(float Probability, float Threshold);

/// <summary>
/// The temperature is <c>least + (greatest - least) * h ^ Exponent</c>, where h is the candidates' entropy as a share of the greatest possible one.
/// The bounds lie <paramref name="Range"/> below and above <see cref="SamplingOptions.Temperature"/>, but not below 0.
/// </summary>
public sealed record DynamicTemperature(float Range, float Exponent);

/// <summary>The samplers that llama.cpp applies to what truncation has left, before any temperature.</summary>
internal static class LateTemperature
{
    /// <summary>How many tokens XTC takes away from the top.</summary>
    /// <param name="weights">Of the candidates, heaviest first.</param>
    public static int Excluded(XtcOptions options, ReadOnlySpan<float> weights)
    {
        var (least, above) = (options.Threshold * Sum(weights), 0);
        while (above < weights.Length && weights[above] >= least)
            above++;
        return Math.Max(above - 1, 0);
    }

    /// <param name="weights">Of the candidates.</param>
    public static double Of(SamplingOptions options, ReadOnlySpan<float> weights)
    {
        if (options.DynamicTemperature is not { } dynamic || weights.Length < 2)
            return options.Temperature;
        var (mass, entropy) = (Sum(weights), 0.0);
        foreach (var weight in weights)
            if (weight > 0)
                entropy -= weight / mass * Math.Log(weight / mass);
        var (least, greatest) = (Math.Max(0, options.Temperature - dynamic.Range), options.Temperature + dynamic.Range);
        return least + (greatest - least) * Math.Pow(Math.Clamp(entropy / Math.Log(weights.Length), 0, 1), dynamic.Exponent);
    }

    private static double Sum(ReadOnlySpan<float> weights)
    {
        var sum = 0.0;
        foreach (var weight in weights)
            sum += weight;
        return sum;
    }
}
