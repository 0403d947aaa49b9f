using System.Globalization;
using System.Text.Json.Nodes;
using Mesh.Joining.Lending;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Machines;

/// <summary>What <c>mesh lend</c> prints.</summary>
/// <param name="Rest">Why it rests, or would if it ran.</param>
/// <param name="Until">When the clock changes that. Null: it does not.</param>
internal sealed record LendingView(
    LendingLimits Limits, bool IsRunning, string? Rest, DateTimeOffset? Until, string? Unknown, LentWork? Gave, DateTimeOffset Now, TimeZoneInfo Zone)
{
    private DateTimeOffset? PausedUntil => Limits.PausedUntil > Now ? Limits.PausedUntil : null;

    public static LendingView Of(LendingLimits limits, LendingReport? report, bool isRunning, TimeProvider time)
    {
        var (now, zone) = (time.GetUtcNow(), time.LocalTimeZone);
        var byClock = limits.RestAt(now, zone);
        var rest = isRunning ? report?.Rest : byClock;
        return new(limits, isRunning, rest, rest is null == byClock is null ? limits.NextChange(now, zone) : null,
            isRunning && report is { Unknown.Length: > 0 } ? report.Unknown : null, report?.Gave, now, zone);
    }

    public IEnumerable<string> Lines()
    {
        yield return (IsRunning, Rest) switch
        {
            (false, null) => "This machine is not running, so it lends nothing. `mesh join` starts it.",
            (false, _) => $"This machine is not running. It would rest: {Rest}.",
            (true, null) => Until is { } end ? $"This machine lends until {Describe(end)}." : "This machine lends.",
            (true, _) => $"This machine rests: {Rest}.",
        };
        if (IsRunning && Rest is not null)
            yield return Until is { } next ? $"It lends again at {Describe(next)}{(Limits.WhenIdle ? ", if it is idle" : "")}."
                : "It lends again when it has been idle for some minutes.";
        yield return "";
        yield return $"pause      {(PausedUntil is { } paused ? $"until {Describe(paused)} (--resume ends it)" : "none")}";
        yield return $"hours      {(Limits.Hours is { } hours ? $"{hours} (--hours all ends that)" : "all")}";
        yield return $"when idle  {(Limits.WhenIdle ? "yes (--when-idle=false ends that)" : "no")}";
        yield return $"gave       {DescribeWork()}";
        if (Unknown is not null)
            yield return $"\n{Unknown}";
    }

    public JsonObject ToJson() => new()
    {
        ["state"] = !IsRunning ? "stopped" : Rest is null ? "lending" : "resting",
        ["reason"] = Rest,
        ["until"] = Until?.ToUnixTimeSeconds(),
        ["limits"] = new JsonObject
        {
            ["paused_until"] = PausedUntil?.ToUnixTimeSeconds(),
            ["hours"] = Limits.Hours is var (from, to) ? string.Create(CultureInfo.InvariantCulture, $"{from:HH:mm}-{to:HH:mm}") : null,
            ["when_idle"] = Limits.WhenIdle,
        },
        ["unknown"] = Unknown,
        ["gave"] = new JsonObject
        {
            ["since"] = Gave?.Since.ToUnixTimeSeconds(),
            ["requests"] = Gave?.Requests ?? 0,
            ["tokens"] = Gave?.Tokens ?? 0,
            ["layer_minutes"] = Gave?.LayerMinutes ?? 0,
        },
    };

    private string Describe(DateTimeOffset moment) => LendingLimits.Describe(moment, Now, Zone);

    private string DescribeWork() => Gave is not var (since, requests, tokens, minutes) || requests + minutes == 0 ? "nothing yet"
        : string.Create(CultureInfo.InvariantCulture,
            $"{requests:N0} {(requests == 1 ? "request" : "requests")} and {tokens:N0} {(tokens == 1 ? "token" : "tokens")} "
            + $"since {TimeZoneInfo.ConvertTime(since, Zone):d MMM yyyy}")
            + (minutes > 0 ? $", and held layers of split models for {Durations.Text(TimeSpan.FromMinutes(minutes))}" : "");
}
