using System.CommandLine;

namespace Mesh.Tool.Services;

/// <summary><c>mesh service</c>: the operating system keeps <c>mesh serve</c>, <c>mesh up</c> or <c>mesh join</c> running.</summary>
internal static class ServiceVerb
{
    public static Command Create(Terminal terminal) => new("service", "Keep `mesh serve`, `up` or `join` running across restarts.")
    {
        new InstallVerb(terminal).Create(),
        OnInstalled(terminal, "status", "Show whether the service is running. Exit code 3: it is not.", (service, cancellationToken) => service.ReportAsync(cancellationToken)),
        OnInstalled(terminal, "start", "Start the service.", (service, cancellationToken) => service.StartAsync(cancellationToken)),
        OnInstalled(terminal, "stop", "Stop the service until the next boot or login.", async (service, cancellationToken) =>
        {
            await service.Manager.StopAsync(cancellationToken);
            terminal.Print("The service is stopped.");
            return ExitCode.Ok;
        }),
        OnInstalled(terminal, "restart", "Stop and start the service, as after an update.", async (service, cancellationToken) =>
        {
            await service.Manager.StopAsync(cancellationToken);
            return await service.StartAsync(cancellationToken);
        }),
        Uninstall(terminal),
        RunVerb.Create(terminal),
    };

    private static Verb Uninstall(Terminal terminal)
    {
        var command = new Verb("uninstall", "Stop and remove the service. Your data stays.", "mesh service uninstall");
        command.Does(terminal, async (_, cancellationToken) =>
        {
            var manager = new LocalService(terminal).Manager;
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
            var service = new LocalService(terminal);
            if (!service.Manager.IsInstalled)
                throw new ToolException(ExitCode.Unreachable, "The service is not installed. Run `mesh service install`.");
            await service.Manager.EnsureAvailableAsync(cancellationToken);
            return await work(service, cancellationToken);
        });
        return command;
    }
}
