using System.Globalization;

namespace Mesh.Tool.Texts;

/// <summary>Points in time as people write them.</summary>
internal static class Times
{
    public const string Help = "Use 2030-01-31 or 2030-01-31T14:00 (UTC), 2030-01-31T14:00+01:00, or an age such as 12h or 7d.";

    private const string Exact = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK";

    private static readonly string[] Formats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", Exact];

    /// <param name="now">Unix time in seconds.</param>
    /// <exception cref="ToolException">It is not a valid time.</exception>
    public static DateTimeOffset Parse(string text, long now) =>
        Durations.TryParse(text, out var ago) ? DateTimeOffset.FromUnixTimeSeconds(Math.Max(0, now - (long)ago.TotalSeconds))
        : DateTimeOffset.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time
        : throw ToolException.Usage($"'{Plain.Of(text)}' is not a valid time. {Help}");

    /// <summary>In UTC, as <see cref="Parse"/> and a router read it.</summary>
    public static string Text(DateTimeOffset time) => time.UtcDateTime.ToString(Exact, CultureInfo.InvariantCulture);
}
