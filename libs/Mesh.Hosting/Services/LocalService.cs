namespace Mesh.Hosting.Services;

/// <summary>The service of the user who runs the command.</summary>
/// <param name="format">One of <see cref="Formats"/>; null: that of this system.</param>
public sealed class LocalService(TimeProvider time, string? format = null)
{
    /// <summary>How long a start is watched. Most wrong settings end it sooner.</summary>
    private static readonly TimeSpan Watch = TimeSpan.FromSeconds(8), PollInterval = TimeSpan.FromMilliseconds(500);

    public static IReadOnlyList<string> Formats { get; } = ["systemd", "launchd", "windows"];

    public static string OwnFormat => OperatingSystem.IsWindows() ? "windows" : OperatingSystem.IsMacOS() ? "launchd" : "systemd";

    public ServiceManager Manager { get; } = (format ?? OwnFormat) switch
    {
        "windows" => new ScheduledTask(User, time),
        "launchd" => new Launchd(User, time),
        _ => new Systemd(User, time),
    };

    private static ServiceUser User => new(
        OperatingSystem.IsWindows() ? $@"{Environment.UserDomainName}\{Environment.UserName}" : Environment.UserName,
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
        Environment.IsPrivilegedProcess);

    /// <summary>Starts a service that is not running, and watches it until it ends or seems to last.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (await Manager.StateAsync(cancellationToken) == ServiceState.Restarting)
            await Manager.StopAsync(cancellationToken);   // else the start would wait for the end of the pause
        await Manager.StartAsync(cancellationToken);
        // At first the state may still be that of the start before.
        var hasRun = false;
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < Watch; await Task.Delay(PollInterval, time, cancellationToken))
            if (await Manager.StateAsync(cancellationToken) == ServiceState.Running)
                hasRun = true;
            else if (hasRun)
                break;
    }
}
