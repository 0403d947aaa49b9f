using Mesh.Hosting.Processes;

namespace Mesh.Hosting.Services;

/// <summary>Linux: a system unit for root, and a user unit for everybody else.</summary>
internal sealed class Systemd(ServiceUser user, TimeProvider time) : ServiceManager(time)
{
    private const string Unit = $"{Name}.service";

    private readonly string _folder = user.IsPrivileged ? "/etc" : Path.Combine(user.Home, ".config");
    private readonly string[] _scope = user.IsPrivileged ? [] : ["--user"];

    public override string Definition => Path.Combine(_folder, "systemd", user.IsPrivileged ? "system" : "user", Unit);

    public override string Log => string.Join(' ', Journal);

    protected override string Settings => Path.Combine(_folder, "mesh-service", "secrets.env");

    private string[] Journal => ["journalctl", .. _scope, "-u", Unit];

    public override IReadOnlyList<ServiceFile> FilesOf(ServicePlan plan)
    {
        var unit = new ServiceFile(Definition, SystemdUnit.Of(plan, user.IsPrivileged, Settings));
        return plan.Secrets.Count == 0 ? [unit] : [unit, new(Settings, SystemdUnit.Secrets(plan), IsSecret: true)];
    }

    public override async Task EnsureAvailableAsync(CancellationToken cancellationToken)
    {
        if (await SystemctlAsync(["show", "--property=Version"], cancellationToken) is { Succeeded: true })
            return;
        throw new ToolException(ExitCode.Refused, !user.IsPrivileged && Directory.Exists("/run/systemd/system")
            ? $"systemd is not running for the user {user.Name}. Log in as that user directly, not with su or sudo, or run this command as root."
            : "systemd is not running on this machine. In a container, use its restart policy instead. "
                + "With another init system, adapt the output of `mesh service install --print`.");
    }

    public override async Task StartAsync(CancellationToken cancellationToken) => (await SystemctlAsync(["start", Unit], cancellationToken)).Checked();

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        if (await SystemctlAsync(["stop", Unit], cancellationToken) is { Succeeded: false } stop
            && await StateAsync(cancellationToken) is ServiceState.Running or ServiceState.Restarting)
            stop.Checked();
    }

    public override async Task<ServiceState> StateAsync(CancellationToken cancellationToken) => await SystemctlAsync(["is-active", Unit], cancellationToken) switch
    {
        { Succeeded: true } => ServiceState.Running,
        { Output: "activating" } => ServiceState.Restarting,
        { Output: "failed" } => ServiceState.Failed,
        // systemd is still ending the other processes of a service that has crashed.
        { Output: "deactivating" } when await SystemctlAsync(["show", "--property=Result", "--value", Unit], cancellationToken) is { Output: not "success" }
            => ServiceState.Restarting,
        _ => ServiceState.Stopped,
    };

    public override async Task<IReadOnlyList<string>> LastLinesAsync(CancellationToken cancellationToken) =>
        (await RunAsync([.. Journal, "--quiet", "--output=cat", $"--lines={LogLines}"], cancellationToken)).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    protected override async Task<string> RegisterAsync(CancellationToken cancellationToken)
    {
        (await SystemctlAsync(["daemon-reload"], cancellationToken)).Checked();
        // By its path: a user's systemd may look for units in another folder.
        (await SystemctlAsync(["enable", user.IsPrivileged ? Unit : Definition], cancellationToken)).Checked();
        return user.IsPrivileged || await LingersAsync(cancellationToken) ? "It starts when this machine boots."
            : $"It runs only while you are logged in. To start it at boot, run: sudo loginctl enable-linger {user.Name}";
    }

    protected override async Task UnregisterAsync(CancellationToken cancellationToken)
    {
        (await SystemctlAsync(["disable", Unit], cancellationToken)).Checked();
        DeleteFiles();
        await SystemctlAsync(["daemon-reload"], cancellationToken);
        await SystemctlAsync(["reset-failed", Unit], cancellationToken);
    }

    /// <summary>Without lingering, a user's units start at the login and end with the last session.</summary>
    private async Task<bool> LingersAsync(CancellationToken cancellationToken) =>
        File.Exists($"/var/lib/systemd/linger/{user.Name}") || (await RunAsync(["loginctl", "--no-ask-password", "enable-linger", user.Name], cancellationToken)).Succeeded;

    private Task<SystemCommand> SystemctlAsync(string[] arguments, CancellationToken cancellationToken) => RunAsync(["systemctl", .. _scope, .. arguments], cancellationToken);
}
