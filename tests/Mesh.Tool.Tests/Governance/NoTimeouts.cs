namespace Mesh.Tool.Tests.Governance;

/// <summary>Its timers never start, so a healthy call cannot be late on a busy machine. <see cref="CommandLine"/> still ends a hung run.</summary>
internal sealed class NoTimeouts : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
}
