using System.Globalization;

namespace Mesh.Joining.Lending;

/// <summary>A part of each day by the wall clock, which may cross midnight. Its end is no longer in it.</summary>
public sealed record LendingHours(TimeOnly From, TimeOnly To)
{
    /// <summary>As <c>22-7</c> or <c>22:30-6:15</c>.</summary>
    /// <exception cref="FormatException">Its message is for people.</exception>
    public static LendingHours Parse(string text)
    {
        if (text.Split('-', '–').Select(TimeOf).ToArray() is not [{ } from, { } to])
            throw new FormatException($"'{text}' is not a range of hours: write 22-7 or 22:30-6:15, or 'all' for no limit.");
        return from != to ? new(from, to) : throw new FormatException($"'{text}' begins and ends at the same time. Write 'all' for no limit.");

        static TimeOnly? TimeOf(string part) => part.Trim() is "24" or "24:00" ? TimeOnly.MinValue
            : TimeOnly.TryParseExact(part.Trim(), ["%H", "H:mm"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;
    }

    public bool Contains(DateTimeOffset moment, TimeZoneInfo zone) =>
        TimeOnly.FromTimeSpan(TimeZoneInfo.ConvertTime(moment, zone).TimeOfDay).IsBetween(From, To);

    /// <summary>When they next begin or end. It walks through the minutes, because daylight saving time skips some and repeats others.</summary>
    public DateTimeOffset NextChange(DateTimeOffset after, TimeZoneInfo zone)
    {
        var (isIn, next) = (Contains(after, zone), after.AddTicks(-(after.UtcTicks % TimeSpan.TicksPerMinute)));
        for (var end = after.AddDays(3); next < end && Contains(next, zone) == isIn;)
            next = next.AddMinutes(1);
        return next;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"from {From:HH:mm} to {To:HH:mm}");
}
