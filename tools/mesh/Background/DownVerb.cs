using System.CommandLine;
using Mesh.Hosting.Services;
using Mesh.Hosting.Stopping;
using Mesh.Joining.Computers;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;

namespace Mesh.Tool.Background;

/// <summary><c>mesh down</c>: stops the mesh of a data folder, whichever host runs it, or else its joined machine.</summary>
internal static class DownVerb
{
    /// <summary>A host takes requests a moment after it has taken the folder.</summary>
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(2), ServiceTimeout = TimeSpan.FromSeconds(2), PollInterval = TimeSpan.FromMilliseconds(50);

    public static Command Create(Terminal terminal)
    {
        var given = MeshOptions.DataOption();
        var verb = new Verb("down", "Stop the mesh on this machine.", "mesh down") { given };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var data = MeshOptions.RunningDataOf(terminal.Variable, arguments.GetValue(given));
            if (DataLock.IsHeld(data))
                await StopAsync("mesh", data, DataLock.IsHeld, terminal, cancellationToken);
            else if (Array.Find([new JoinedComputer(data).Folder, data], MachineProcess.IsRunningIn) is { } folder)
                await StopAsync("machine", folder, MachineProcess.IsRunningIn, terminal, cancellationToken);
            else
                terminal.Print(Plain.Of($"No mesh is running on {data}."));
            return ExitCode.Ok;
        });
        return verb;
    }

    /// <param name="what">"mesh" or "machine".</param>
    public static async Task StopAsync(string what, string folder, Func<string, bool> runsOn, Terminal terminal, CancellationToken cancellationToken)
    {
        var service = new LocalService(terminal.Clock).Manager;
        var wasRunning = service.IsInstalled && await service.StateAsync(cancellationToken) == ServiceState.Running;
        if (!await HoldsAsync(async () => await StopPort.AskAsync(folder, terminal.Clock, cancellationToken) || !runsOn(folder), AskTimeout))
            throw new ToolException(ExitCode.Unreachable,
                $"The {what} on {folder} takes no request to stop. Stop it where it was started.");
        if (!await HoldsAsync(() => Task.FromResult(!runsOn(folder)), StopTimeout))
            throw new ToolException(ExitCode.TimedOut, $"The {what} on {folder} has not stopped within {StopTimeout.TotalSeconds:0} s.");
        terminal.Print($"The {what} has stopped.");
        // The service may be another mesh than this one. Then it goes on running.
        if (wasRunning && await HoldsAsync(async () => await service.StateAsync(cancellationToken) == ServiceState.Restarting, ServiceTimeout))
            terminal.Say($"It is a service, and starts again in {RestartPolicy.Pause.TotalSeconds:0} s. To keep it stopped, run `mesh service stop`.");

        async Task<bool> HoldsAsync(Func<Task<bool>> condition, TimeSpan limit)
        {
            for (var began = terminal.Clock.GetTimestamp(); !await condition(); await Task.Delay(PollInterval, terminal.Clock, cancellationToken))
                if (terminal.Clock.GetElapsedTime(began) > limit)
                    return false;
            return true;
        }
    }
}
