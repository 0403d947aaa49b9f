using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Mesh.Contracts.Experts;

/// <summary>Reads <c>keep_alive</c> as Ollama does: a number of seconds, or a duration in Go's form, such as <c>1h30m</c>.</summary>
public static partial class KeepAliveTime
{
    /// <summary>What a message says after "must be".</summary>
    public const string Rule = "a number of seconds, or a duration such as \"5m\" or \"1h30m\"; -1 keeps the model loaded";

    private const int MaxLength = 64;

    /// <summary>A longer time counts as for ever.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(3650);

    /// <returns><see cref="Timeout.InfiniteTimeSpan"/> for a negative time, which means for ever. Null: it is not a valid time.</returns>
    public static TimeSpan? Read(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number when value.TryGetDouble(out var seconds) => OfSeconds(seconds),
        JsonValueKind.String => TextOf(value) is { } text ? Parse(text) : null,
        _ => null,
    };

    /// <inheritdoc cref="Read"/>
    public static TimeSpan? Parse(string text)
    {
        if (text.Length > MaxLength || Duration().Match(text) is not { Success: true, Groups: var groups })
            return null;
        var units = groups["unit"].Captures;
        var seconds = groups["number"].Captures
            .Select((number, i) => double.Parse(number.ValueSpan, CultureInfo.InvariantCulture) * (units.Count == 0 ? 1 : SecondsOf(units[i].Value)));
        return OfSeconds(text[0] == '-' ? -seconds.Sum() : seconds.Sum());
    }

    private static string? TextOf(JsonElement value)
    {
        try
        {
            return value.GetString();
        }
        catch (InvalidOperationException)
        {
            // Half of a surrogate pair.
            return null;
        }
    }

    private static TimeSpan OfSeconds(double seconds) => seconds < 0 || seconds > Longest.TotalSeconds ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(seconds);

    private static double SecondsOf(string unit) => unit switch { "h" => 3600, "m" => 60, "s" => 1, "ms" => 1e-3, "ns" => 1e-9, _ => 1e-6 };

    [GeneratedRegex(@"\A[-+]?((?<number>[0-9]*\.?[0-9]+)|((?<number>[0-9]*\.?[0-9]+)(?<unit>h|ms|m|s|us|µs|ns))+)\z", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Duration();
}
