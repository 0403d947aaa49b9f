using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Mesh.Hosting.Starting;
using Mesh.Platform.Power;
using Mesh.Platform.Processes;

namespace Mesh.Hosting.Serve;

/// <summary>
/// A worker in a child process, so that a crash in llama.cpp or a driver ends no stream. The child's standard input is its lifeline:
/// a byte lets its worker start or asks it to stop, and the end of the input means that the parent is dead.
/// </summary>
/// <param name="port">Of its runner.</param>
public sealed class WorkerProcess(IReadOnlyDictionary<string, string> variables, int port, Task workerMayStart, TimeProvider time)
{
    /// <summary>The child's one argument.</summary>
    public const string Command = "serve-models";

    private const string PortVariable = "MESH_RUNNER_PORT", StartVariable = "MESH_RUNNER_START";
    private const char StartSignal = 'w', StopSignal = '\n';

    /// <summary>A worker gives its streams 30 s.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(35);

    /// <summary>A process that the child started may keep its output open.</summary>
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Of the newest child; 0 before the first.</summary>
    public int ProcessId { get; private set; }

    /// <summary>In the child.</summary>
    /// <param name="run">Gets the runner's port, how to begin, when the worker may start, and when to stop.</param>
    public static async Task<int> RunChildAsync(Func<int, ChildStart, Task, CancellationToken, Task<int>> run)
    {
        using var stop = new CancellationTokenSource();
        // A terminal signals the whole process group. The parent then stops its services in order.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        var mayStart = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() => FollowParent(mayStart, stop)) { IsBackground = true, Name = "Lifeline" }.Start();
        return await run(int.Parse(Environment.GetEnvironmentVariable(PortVariable) ?? "0", CultureInfo.InvariantCulture),
            Enum.Parse<ChildStart>(Environment.GetEnvironmentVariable(StartVariable) ?? nameof(ChildStart.Idle)), mayStart.Task, stop.Token);
    }

    /// <returns>The child's exit code.</returns>
    public async Task<int> RunAsync(ChildStart how, Action<string, bool> output, CancellationToken stop)
    {
        var start = ChildRun.Own("mesh", Command);
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true, true);
        start.Environment.Remove(MeshSettings.ModelKey);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        (start.Environment[PortVariable], start.Environment[StartVariable]) = ($"{port}", $"{how}");
        start.Environment[ProcessorLoad.ParentVariable] = $"{Environment.ProcessId}";
        using var child = Process.Start(start)!;
        ProcessId = child.Id;
        var lines = CopyOutputAsync(child, output);
        var exit = child.WaitForExitAsync(CancellationToken.None);
        if (await Task.WhenAny(exit.WaitAsync(stop), workerMayStart) == workerMayStart)
            await child.StandardInput.WriteAsync(StartSignal).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await exit.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!exit.IsCompleted)
        {
            await child.StandardInput.WriteAsync(StopSignal).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await exit.WaitAsync(StopTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!child.HasExited)
                child.Kill(entireProcessTree: true);
        }
        await Task.WhenAll(exit, lines).WaitAsync(OutputTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return child.HasExited ? child.ExitCode : -1;
    }

    private static void FollowParent(TaskCompletionSource mayStart, CancellationTokenSource stop)
    {
        using var input = Console.OpenStandardInput();
        while (input.ReadByte() is >= 0 and var signal)
            if (signal == StartSignal)
                mayStart.TrySetResult();
            else if (signal == StopSignal)
                _ = stop.CancelAsync();
        // Nobody is left to answer, and the next mesh needs the ports. An exit would wait for native threads.
        Process.GetCurrentProcess().Kill();
    }

    private static async Task CopyOutputAsync(Process child, Action<string, bool> output)
    {
        await foreach (var line in child.ReadAllLinesAsync())
            output(line.Content, line.StandardError);
    }
}
