using System.Runtime.InteropServices;
using Mesh.Hosting.Stopping;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Joining.Computers;

/// <summary>A joined machine in this process, whether <c>mesh join</c> or <c>mesh serve</c> has started it.</summary>
public static class MachineProcess
{
    public static bool IsRunningIn(string folder) => FileLock.IsHeld(LockIn(folder));

    /// <summary>Runs the work until it ends, or until Ctrl+C or SIGTERM. A second Ctrl+C is left to end the process.</summary>
    public static async Task UntilSignalAsync(Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Leave);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Leave);
        try
        {
            await work(leave.Token);
        }
        catch (OperationCanceledException) when (leave.IsCancellationRequested)
        {
            // Leaving is how it ends.
        }

        void Leave(PosixSignalContext signal)
        {
            signal.Cancel = signal.Signal == PosixSignal.SIGTERM || !leave.IsCancellationRequested;
            leave.Cancel();
        }
    }

    /// <summary>Until the token or <c>mesh down</c> ends it.</summary>
    /// <inheritdoc cref="JoinedWorker.RunAsync"/>
    public static async Task RunAsync(JoinOptions options, Action<string> say, CancellationToken cancellationToken)
    {
        if (!Directory.Exists(options.Folder))
            OwnerOnly.MakeFolder(options.Folder);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // Without the lock another process is this machine, which the next call says.
        await using var held = FileLock.TakeWatched(LockIn(options.Folder));
        using var port = held is null || DataLock.IsHeld(options.Folder) ? null : new StopPort(options.Folder, stop.Cancel, TimeProvider.System);
        try
        {
            await JoinedWorker.RunAsync(options, say, stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // It was still looking for its mesh.
        }
    }

    private static string LockIn(string folder) => Path.Combine(folder, "running.lock");
}
