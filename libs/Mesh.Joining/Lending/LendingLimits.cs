using System.Globalization;

namespace Mesh.Joining.Lending;

/// <summary>When a machine's owner lets it work for the mesh.</summary>
public sealed record LendingLimits(DateTimeOffset? PausedUntil = null, LendingHours? Hours = null, bool WhenIdle = false)
{
    /// <summary>Why the clock makes the machine rest, as a clause for people. Null: it does not.</summary>
    public string? RestAt(DateTimeOffset now, TimeZoneInfo zone) =>
        PausedUntil is { } end && now < end ? $"its owner has paused it until {Describe(end, now, zone)}"
        : Hours?.Contains(now, zone) == false ? $"it lends only {Hours}" : null;

    /// <summary>When the clock next ends a rest, or begins one. Null: never.</summary>
    public DateTimeOffset? NextChange(DateTimeOffset now, TimeZoneInfo zone) => PausedUntil is { } end && now < end
        ? Hours?.Contains(end, zone) == false ? Hours.NextChange(end, zone) : end
        : Hours?.NextChange(now, zone);

    /// <summary>By the wall clock, with the date unless that is today's.</summary>
    public static string Describe(DateTimeOffset moment, DateTimeOffset now, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(moment, zone);
        return local.ToString(local.Date == TimeZoneInfo.ConvertTime(now, zone).Date ? "HH:mm" : "HH:mm 'on' d MMM", CultureInfo.InvariantCulture);
    }
}
