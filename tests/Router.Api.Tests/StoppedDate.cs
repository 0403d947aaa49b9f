namespace Router.Api.Tests;

/// <summary>
/// A clock whose date and time of day stand still, while its timers and timestamps run.
/// So neither midnight resets a budget during a test, nor the next minute a rate limit.
/// </summary>
internal sealed class StoppedDate : TimeProvider
{
    public const string SettingName = "Test:StoppedDate";

    /// <summary>Gives a <see cref="RouterHost"/> this clock, stopped at the present. Routers that count together need the same value.</summary>
    public static string Setting => $"--{SettingName}={DateTimeOffset.UtcNow:O}";

    /// <summary>Null: it runs.</summary>
    public DateTimeOffset? At { get; set; }

    public override DateTimeOffset GetUtcNow() => At?.ToUniversalTime() ?? base.GetUtcNow();
}
