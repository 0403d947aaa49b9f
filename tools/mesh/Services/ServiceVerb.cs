using System.CommandLine;
using Mesh.Hosting.Services;

namespace Mesh.Tool.Services;

/// <summary><c>mesh service</c>: the operating system keeps <c>mesh serve</c>, <c>mesh up</c> or <c>mesh join</c> running.</summary>
internal static class ServiceVerb
{
    public static Command Create(Terminal terminal) => new("service", "Keep `mesh serve`, `up` or `join` running across restarts.")
    {
        new InstallVerb(terminal).Create(),
        OnInstalled(terminal, "status", "Show whether the service is running. Exit code 3: it is not.",
            (service, cancellationToken) => ReportAsync(service, terminal, cancellationToken)),
        OnInstalled(terminal, "start", "Start the service.", (service, cancellationToken) => StartAsync(service, terminal, cancellationToken)),
        OnInstalled(terminal, "stop", "Stop the service until the next boot or login.", async (service, cancellationToken) =>
        {
            await service.Manager.StopAsync(cancellationToken);
            terminal.Print("The service is stopped.");
            return ExitCode.Ok;
        }),
        OnInstalled(terminal, "restart", "Stop and start the service, as after an update.", async (service, cancellationToken) =>
        {
            await service.Manager.StopAsync(cancellationToken);
            return await StartAsync(service, terminal, cancellationToken);
        }),
        Uninstall(terminal),
        RunVerb.Create(terminal),
    };

    private static Verb Uninstall(Terminal terminal)
    {
        var command = new Verb("uninstall", "Stop and remove the service. Your data stays.", "mesh service uninstall");
        command.Does(terminal, async (_, cancellationToken) =>
        {
            var manager = new LocalService(terminal.Clock).Manager;
            if (!manager.IsInstalled)
            {
                terminal.Print("The service is not installed.");
                return ExitCode.Ok;
            }
            await manager.EnsureAvailableAsync(cancellationToken);
            await manager.UninstallAsync(cancellationToken);
            terminal.Print($"Removed {Plain.Of(manager.Definition)}. Your data was kept.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Verb OnInstalled(Terminal terminal, string name, string description, Func<LocalService, CancellationToken, Task<int>> work)
    {
        var command = new Verb(name, description, $"mesh service {name}");
        command.Does(terminal, async (_, cancellationToken) =>
        {
            var service = new LocalService(terminal.Clock);
            if (!service.Manager.IsInstalled)
                throw new ToolException(ExitCode.Unreachable, "The service is not installed. Run `mesh service install`.");
            await service.Manager.EnsureAvailableAsync(cancellationToken);
            return await work(service, cancellationToken);
        });
        return command;
    }

    /// <returns>The exit code.</returns>
    public static async Task<int> StartAsync(LocalService service, Terminal terminal, CancellationToken cancellationToken)
    {
        if (await service.Manager.StateAsync(cancellationToken) == ServiceState.Running)
            return await ReportAsync(service, terminal, cancellationToken);
        terminal.Say($"Starting the service.");
        await service.StartAsync(cancellationToken);
        return await ReportAsync(service, terminal, cancellationToken) == ExitCode.Ok ? ExitCode.Ok : ExitCode.Refused;
    }

    /// <returns>The exit code.</returns>
    private static async Task<int> ReportAsync(LocalService service, Terminal terminal, CancellationToken cancellationToken)
    {
        var state = await service.Manager.StateAsync(cancellationToken);
        terminal.Print(state switch
        {
            ServiceState.Running => "The service is running.",
            ServiceState.Restarting => $"The service has ended and will be restarted within {RestartPolicy.Pause.TotalSeconds:0} s. If a setting is wrong, install it again.",
            ServiceState.Failed => "The service has failed. Correct the cause and run `mesh service start`, or install it again with other settings.",
            _ => "The service is stopped. Run `mesh service start`.",
        });
        terminal.Print($"  Definition: {Plain.Of(service.Manager.Definition)}");
        terminal.Print($"  Log:        {Plain.Of(service.Manager.Log)}");
        if (state is ServiceState.Failed or ServiceState.Restarting)
            foreach (var line in await service.Manager.LastLinesAsync(cancellationToken))
                terminal.Print($"    {Plain.Of(line)}");
        return state == ServiceState.Running ? ExitCode.Ok : ExitCode.Unreachable;
    }
}
