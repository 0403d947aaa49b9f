using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Services;

/// <summary>Does on macOS and Windows what systemd does on Linux: it runs a plan, keeps its output, and restarts it by the <see cref="RestartPolicy"/>.</summary>
/// <param name="folder">That of the plan's file, which only its owner can read.</param>
public sealed class Supervisor(string folder, TimeProvider time)
{
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromSeconds(2), LockTimeout = TimeSpan.FromSeconds(2);

    private readonly ServiceLog _log = new(folder, time);

    public TimeSpan Pause { get; init; } = RestartPolicy.Pause;

    public static ServiceState StateIn(string folder)
    {
        if (!File.Exists(StateFile(folder)))
            return ServiceState.Stopped;
        using var free = FileLock.TryTake(LockFile(folder));
        using var reader = new StreamReader(OpenState(folder, FileMode.Open));
        var known = Enum.TryParse<ServiceState>(reader.ReadToEnd(), out var state) ? state : ServiceState.Running;
        return free is null || known == ServiceState.Failed ? known : ServiceState.Stopped;
    }

    /// <summary>Until it is cancelled, unless the plan cannot be read.</summary>
    /// <exception cref="ToolException">Another one runs.</exception>
    public async Task RunAsync(string planFile, CancellationToken cancellationToken)
    {
        await using var held = await LockAsync(cancellationToken);
        try
        {
            var plan = ServicePlan.Read(planFile);
            while (true)
            {
                Keep(ServiceState.Running);
                try
                {
                    _log.Write($"mesh {plan.Arguments[0]} ended with exit code {await RunOnceAsync(plan, cancellationToken)}.");
                }
                catch (Win32Exception fault)
                {
                    _log.Write(fault.Message);   // its folder may be on a disk that is not mounted yet
                }
                _log.Write($"Restarting in {Pause.TotalSeconds:0} s.");
                Keep(ServiceState.Restarting);
                await Task.Delay(Pause, time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            _log.Write("The service has stopped.");
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            _log.Write(fault.Message);
            Keep(ServiceState.Failed);
        }
    }

    private async Task<int> RunOnceAsync(ServicePlan plan, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(plan.Program, plan.Arguments) { WorkingDirectory = plan.Folder };
        (start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true);
        foreach (var (name, value) in plan.Variables.Concat(plan.Secrets))
            start.Environment[name] = value;
        // The Task Scheduler ends a task by killing it.
        if (OperatingSystem.IsWindows())
            start.KillOnParentExit = true;
        using var process = Process.Start(start)!;
        var (exit, output) = (process.WaitForExitAsync(CancellationToken.None), CopyOutputAsync(process));
        await exit.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited && !OperatingSystem.IsWindows() && process.Signal(PosixSignal.SIGTERM))
            await exit.WaitAsync(RestartPolicy.StopTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited)
            process.Kill(entireProcessTree: true);
        // Its children may keep the pipes open.
        await output.WaitAsync(OutputTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return process.ExitCode;
    }

    private async Task CopyOutputAsync(Process process)
    {
        await foreach (var line in process.ReadAllLinesAsync())
            _log.Write(line.Content);
    }

    private void Keep(ServiceState state)
    {
        using var writer = new StreamWriter(OpenState(folder, FileMode.Create));
        writer.Write(state);
    }

    /// <summary><see cref="StateIn"/> takes the lock for a moment too.</summary>
    private async Task<FileStream> LockAsync(CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < LockTimeout; await Task.Delay(LockTimeout / 20, time, cancellationToken))
            if (FileLock.TryTake(LockFile(folder)) is { } held)
                return held;
        throw new ToolException(ExitCode.Refused, "The service is already running.");
    }

    private static FileStream OpenState(string folder, FileMode mode) => new(StateFile(folder), mode, FileAccess.ReadWrite, FileShare.ReadWrite);

    private static string StateFile(string folder) => Path.Combine(folder, "service.state");

    private static string LockFile(string folder) => Path.Combine(folder, "service.lock");
}
