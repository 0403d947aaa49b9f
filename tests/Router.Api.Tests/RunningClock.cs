using Mesh.Testing;

namespace Router.Api.Tests;

/// <summary>The clock of a router that works with what keeps the system's time: a browser, a database or real workers.</summary>
internal sealed class RunningClock : TimeProvider
{
    public const string SettingName = "Test:RunningClock";

    /// <summary>Gives a test's router this clock.</summary>
    public const string Setting = $"--{SettingName}=true";

    /// <summary>The date at which it stands, while timers and timestamps run. So the next minute resets no limit during a test.</summary>
    public DateTimeOffset? At { get; set; }

    public TimeSpan Ahead { get; set; }

    public override DateTimeOffset GetUtcNow() => At ?? base.GetUtcNow() + Ahead;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Ahead.TotalSeconds * TimestampFrequency);

    /// <summary>A loop that begins its pause has ended a round.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Signals.Raise();
        return base.CreateTimer(callback, state, dueTime, period);
    }
}
