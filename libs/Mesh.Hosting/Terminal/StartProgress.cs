namespace Mesh.Hosting.Terminal;

/// <summary>Says what is awaited while the mesh starts, and at the end where it is.</summary>
public sealed class StartProgress(Screen screen, MeshNews news, Verbosity verbosity, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstReminder = TimeSpan.FromSeconds(30), MaxReminderInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1), CalmLimit = TimeSpan.FromSeconds(10);

    private readonly long _began = time.GetTimestamp();

    public void SayStarting(IEnumerable<string> services) => screen.Write(verbosity.IsVerbose ? $"Starting {string.Join(", ", services)}." : "Starting the mesh.");

    public async Task SayUpAsync(string service, Task healthy)
    {
        await healthy;
        if (verbosity.IsVerbose)
            screen.Write($"{service} is up after {time.GetElapsedTime(_began).TotalSeconds:0.0} s.");
    }

    /// <summary>Returns when it has said how the start ended.</summary>
    /// <param name="addresses">The lines that follow.</param>
    /// <param name="logs">Where the logs are, for a start that takes long; null if nowhere.</param>
    /// <exception cref="OperationCanceledException">The mesh stops.</exception>
    public async Task FollowAsync(IReadOnlyList<(string Name, Task Up)> starts, Func<IEnumerable<string>> addresses, Func<string?> logs, CancellationToken cancellationToken)
    {
        do
            await WaitAsync(() => [.. news.Awaited.Union(starts.Where(start => !start.Up.IsCompletedSuccessfully).Select(start => start.Name))], logs, cancellationToken);
        while (!news.TryEndStart(addresses().Append("Press Ctrl+C to shut down.")));
    }

    private async Task WaitAsync(Func<string[]> awaited, Func<string?> logs, CancellationToken cancellationToken)
    {
        var (interval, reminded) = (FirstReminder, time.GetTimestamp());
        while (awaited() is { Length: > 0 } names)
        {
            screen.ShowStatus($"Waiting for {Names.Some(names)}");
            if (time.GetElapsedTime(reminded) >= interval && (verbosity.ShowsLogs || screen.Quiet >= FirstReminder))
            {
                var hint = interval == FirstReminder && logs() is { } place ? $" Logs: {place}" : "";
                screen.Write($"Still waiting for {Names.Some(names)} after {time.GetElapsedTime(_began).TotalSeconds:0} s.{hint}");
                (interval, reminded) = (interval * 2 < MaxReminderInterval ? interval * 2 : MaxReminderInterval, time.GetTimestamp());
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        }
        // The addresses come last, under what the services log when they begin. The router gets its lease a moment after governance is up.
        for (var healthy = time.GetTimestamp(); (news.IsReadOnly || verbosity.ShowsLogs && screen.Quiet < Calm) && time.GetElapsedTime(healthy) < CalmLimit;)
            await Task.Delay(PollInterval, time, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
