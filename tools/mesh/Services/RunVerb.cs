using System.CommandLine;
using System.Runtime.InteropServices;
using Mesh.Hosting.Services;

namespace Mesh.Tool.Services;

/// <summary><c>mesh service run</c>: what launchd and the Task Scheduler start.</summary>
internal static partial class RunVerb
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "Written by `mesh service install`." };
        var command = new Verb("run", "Run the service in the foreground. macOS and Windows call this.", "mesh service run service.json") { file };
        command.HandlesInterrupt = true;
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var path = File.Exists(arguments.GetValue(file)) ? Path.GetFullPath(arguments.GetValue(file)!)
                : throw ToolException.Usage($"The file {arguments.GetValue(file)} does not exist. Run `mesh service install`.");
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
            if (OperatingSystem.IsWindows())
                _ = FreeConsole();   // closes the window that a task gets
            // Also after a failure, which is in the log: launchd restarts an agent after any other exit code.
            await new Supervisor(Path.GetDirectoryName(path)!, terminal.Clock).RunAsync(path, stop.Token);
            return ExitCode.Ok;

            void Stop(PosixSignalContext signal)
            {
                signal.Cancel = true;
                stop.Cancel();
            }
        });
        return command;
    }

    [LibraryImport("kernel32")]
    private static partial int FreeConsole();
}
