using System.Globalization;
using System.Text.RegularExpressions;
using static System.FormattableString;

namespace SelfPrompt.Agent.Asking;

/// <summary>A span of time as a model names it. Code does the calendar, which small models get wrong.</summary>
internal sealed partial record Period(DateTimeOffset Since, DateTimeOffset Until)
{
    public const string Help = "today, morning, afternoon, evening, night, yesterday, week, 2h, 09:00-11:00 or a date";

    public string Query => Invariant($"since={Since.UtcDateTime:O}&until={Until.UtcDateTime:O}");

    public static Period LastDay(DateTimeOffset now) => new(now.AddDays(-1), now);

    /// <exception cref="FormatException">It is no period, or lies in the future.</exception>
    public static Period Parse(string text, DateTimeOffset now) => Find(text, now) ?? throw new FormatException();

    /// <param name="now">In the asker's time zone.</param>
    public static Period? Find(string text, DateTimeOffset now)
    {
        var words = Filler().Replace(text.ToLowerInvariant().Replace('_', ' '), "").Trim();
        if (words == "")
            return LastDay(now);
        if (Length().Match(words) is { Success: true, Groups: var length })
        {
            var minutes = length[2].Value switch { ['m', 'o', ..] => 43_200, ['m', ..] => 1, ['h', ..] => 60, ['d', ..] => 1440, _ => 10_080 };
            return new(now.AddMinutes(-minutes * (length[1].Success ? int.Parse(length[1].Value, CultureInfo.InvariantCulture) : 1)), now);
        }
        var first = words.Split(' ')[0];
        var day = DayOf(first, now.Date);
        if (HoursOf(day is null ? words : words[first.Length..].Trim(), isOfDay: day is not null) is not var (from, to))
            return null;
        var midnight = new DateTimeOffset(day ?? now.Date, now.Offset);
        var (since, until) = (midnight.AddHours(from), midnight.AddHours(to));
        return since < until && since <= now ? new(since, until < now ? until : now) : null;
    }

    private static DateTime? DayOf(string word, DateTime today) => word switch
    {
        "today" => today,
        "yesterday" => today.AddDays(-1),
        [>= 'a', ..] when Enum.TryParse<DayOfWeek>(word, ignoreCase: true, out var day) => today.AddDays(-((today.DayOfWeek - day + 7) % 7)),
        ['2', ..] when DateTime.TryParseExact(word, "yyyy-MM-dd", CultureInfo.InvariantCulture, default, out var date) => date,
        _ => null,
    };

    private static (double From, double To)? HoursOf(string words, bool isOfDay) => words switch
    {
        "" => (0, 24),
        "morning" => (0, 12),
        "afternoon" => (12, 18),
        "evening" or "tonight" => (18, 24),
        "night" => isOfDay ? (18, 30) : (-6, 6),
        _ => words.Split(["-", "–", " to "], StringSplitOptions.TrimEntries).Select(HourOf).ToArray() switch
        {
            [{ } around] => (around - 0.5, around + 0.5),
            [{ } from, { } to] => (from, to),
            _ => null,
        },
    };

    private static double? HourOf(string text) =>
        TimeOnly.TryParse(text, CultureInfo.InvariantCulture, out var time) && text.Length <= 8 ? time.ToTimeSpan().TotalHours : null;

    [GeneratedRegex(@"\b(?:this|the|last|past|in|on|at|from|around)\b", RegexOptions.None, 1000)]
    private static partial Regex Filler();

    [GeneratedRegex("^([1-9][0-9]{0,3})? *(m|min|minute|h|hr|hour|d|day|w|week|month)s?$", RegexOptions.None, 1000)]
    private static partial Regex Length();
}
