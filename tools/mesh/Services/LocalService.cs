namespace Mesh.Tool.Services;

/// <summary>The service of the user who runs the command.</summary>
/// <param name="format">One of <see cref="Formats"/>; null: that of this system.</param>
internal sealed class LocalService(Terminal terminal, string? format = null)
{
    /// <summary>How long a start is watched. Most wrong settings end it sooner.</summary>
    private static readonly TimeSpan Watch = TimeSpan.FromSeconds(8), PollInterval = TimeSpan.FromMilliseconds(500);

    public static IReadOnlyList<string> Formats { get; } = ["systemd", "launchd", "windows"];

    public static string OwnFormat => OperatingSystem.IsWindows() ? "windows" : OperatingSystem.IsMacOS() ? "launchd" : "systemd";

    public ServiceManager Manager { get; } = (format ?? OwnFormat) switch
    {
        "windows" => new ScheduledTask(User, terminal.Clock),
        "launchd" => new Launchd(User, terminal.Clock),
        _ => new Systemd(User, terminal.Clock),
    };

    private static ServiceUser User => new(
        OperatingSystem.IsWindows() ? $@"{Environment.UserDomainName}\{Environment.UserName}" : Environment.UserName,
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
        Environment.IsPrivilegedProcess);

    /// <returns>The exit code.</returns>
    public async Task<int> StartAsync(CancellationToken cancellationToken)
    {
        var state = await Manager.StateAsync(cancellationToken);
        if (state == ServiceState.Running)
            return await ReportAsync(cancellationToken);
        if (state == ServiceState.Restarting)
            await Manager.StopAsync(cancellationToken);   // else the start would wait for the end of the pause
        terminal.Say($"Starting the service.");
        await Manager.StartAsync(cancellationToken);
        // At first the state may still be that of the start before.
        var hasRun = false;
        for (var began = terminal.Clock.GetTimestamp(); terminal.Clock.GetElapsedTime(began) < Watch; await Task.Delay(PollInterval, terminal.Clock, cancellationToken))
            if (await Manager.StateAsync(cancellationToken) == ServiceState.Running)
                hasRun = true;
            else if (hasRun)
                break;
        return await ReportAsync(cancellationToken) == ExitCode.Ok ? ExitCode.Ok : ExitCode.Refused;
    }

    /// <returns>The exit code.</returns>
    public async Task<int> ReportAsync(CancellationToken cancellationToken)
    {
        var state = await Manager.StateAsync(cancellationToken);
        terminal.Print(state switch
        {
            ServiceState.Running => "The service is running.",
            ServiceState.Restarting => $"The service has ended and will be restarted within {RestartPolicy.Pause.TotalSeconds:0} s. If a setting is wrong, install it again.",
            ServiceState.Failed => "The service has failed. Correct the cause and run `mesh service start`, or install it again with other settings.",
            _ => "The service is stopped. Run `mesh service start`.",
        });
        terminal.Print($"  Definition: {Plain.Of(Manager.Definition)}");
        terminal.Print($"  Log:        {Plain.Of(Manager.Log)}");
        if (state is ServiceState.Failed or ServiceState.Restarting)
            foreach (var line in await Manager.LastLinesAsync(cancellationToken))
                terminal.Print($"    {Plain.Of(line)}");
        return state == ServiceState.Running ? ExitCode.Ok : ExitCode.Unreachable;
    }
}
