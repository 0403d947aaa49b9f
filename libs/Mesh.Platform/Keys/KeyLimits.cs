using System.Globalization;

namespace Mesh.Platform.Keys;

/// <summary>What a key may use. Null is no limit. The parsers throw <see cref="ArgumentException"/> with a message for people.</summary>
/// <param name="Models">1 to <see cref="MaxModels"/> names, as clients send them.</param>
/// <param name="TokensPerDay">Prompt and answer tokens together, from midnight UTC. 1 to <see cref="MaxTokensPerDay"/>.</param>
/// <param name="Expires">The key opens nothing from then on. In whole seconds.</param>
public sealed record KeyLimits(IReadOnlyList<string>? Models = null, long? TokensPerDay = null, DateTimeOffset? Expires = null)
{
    public const int MaxModels = 64, MaxModelName = 256;
    public const long MaxTokensPerDay = 1_000_000_000_000;

    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    public static KeyLimits None { get; } = new();

    /// <summary>An admin could get around such limits, by adding a model under an allowed name or by starting the agent.</summary>
    public bool NeedsUserRole => Models is not null || TokensPerDay is not null;

    public static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, Invariant);

    /// <summary>The names without blanks around them, each once.</summary>
    public static IReadOnlyList<string> ParseModels(IEnumerable<string> names)
    {
        string[] all = [.. names.Select(name => name.Trim()).Distinct()];
        return all.Length is > 0 and <= MaxModels
            && all.All(name => name.Length is > 0 and <= MaxModelName && !name.Any(char.IsControl) && !Secrets.AreIn(name)) ? all
            : throw new ArgumentException($"Name 1 to {MaxModels} models, such as mesh,qwen3. A name has 1 to {MaxModelName} characters.");
    }

    public static long ParseTokens(string text) =>
        long.TryParse(text, NumberStyles.None, Invariant, out var tokens) && tokens is > 0 and <= MaxTokensPerDay ? tokens
            : throw new ArgumentException($"{Shown(text)} is not a valid number of tokens. Use a whole number from 1 to {MaxTokensPerDay}.");

    /// <summary>A duration such as <c>12h</c> or <c>30d</c>, the last day in UTC, or a time of ISO 8601. It must lie after <paramref name="now"/>.</summary>
    public static DateTimeOffset ParseExpiry(string text, DateTimeOffset now)
    {
        var unit = text is [_, .., var last] ? last switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, 'w' => 604_800, _ => 0 } : 0;
        var time = unit > 0 && double.TryParse(text[..^1], NumberStyles.AllowDecimalPoint, Invariant, out var count) && count * unit is >= 0 and < 1e10
            ? DateTimeOffset.FromUnixTimeSeconds((long)Math.Ceiling(now.ToUnixTimeMilliseconds() / 1000.0 + count * unit) - (count > 0 ? 0 : 1))
            : TimeOf(text) ?? throw new ArgumentException(
                $"{Shown(text)} is not a valid expiry. Use a duration such as 12h or 30d, a day such as 2030-12-31, or a time such as 2030-12-31T18:00Z.");
        return time > now ? time : throw new ArgumentException($"The expiry {Shown(text)} is not in the future.");
    }

    /// <summary>Reads what <see cref="ToWords"/> writes. An unknown word may be a limit of a later release, so it is refused.</summary>
    public static KeyLimits Parse(IEnumerable<string> words) => words.Aggregate(None, (limits, word) => word.Split('=', 2) switch
    {
        ["models", var names] when limits.Models is null => limits with { Models = ParseModels(names.Split(',').Select(Uri.UnescapeDataString)) },
        ["tokens-per-day", var tokens] when limits.TokensPerDay is null => limits with { TokensPerDay = ParseTokens(tokens) },
        ["expires", var time] when limits.Expires is null => limits with
        {
            Expires = TimeOf(time) ?? throw new ArgumentException("'expires' must be a day such as 2030-12-31, or a time such as 2030-12-31T18:00Z."),
        },
        _ => throw new ArgumentException("After the role, only models=A,B, tokens-per-day=N and expires=TIME may follow, each once, and last user=ID."),
    });

    /// <summary>As the file of keys has them. No word has a blank or a <c>#</c>.</summary>
    public IEnumerable<string> ToWords()
    {
        if (Models is not null)
            yield return $"models={string.Join(',', Models.Select(Escape))}";
        if (TokensPerDay is { } tokens)
            yield return $"tokens-per-day={tokens}";
        if (Expires is { } time)
            yield return $"expires={TextOf(time)}";
    }

    private static string Escape(string name) =>
        string.Concat(name.Select(c => c is '%' or '#' or ',' || char.IsWhiteSpace(c) ? Uri.EscapeDataString($"{c}") : $"{c}"));

    private static DateTimeOffset? TimeOf(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", Invariant, DateTimeStyles.None, out var day) ? new(day, new(23, 59, 59), TimeSpan.Zero)
        : DateTimeOffset.TryParseExact(text, TimeFormats, Invariant, DateTimeStyles.AssumeUniversal, out var time)
            ? DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds())
            : null;

    private static string Shown(string text) => Secrets.AreIn(text) || text.Length > 40 ? "This" : $"'{text}'";
}
