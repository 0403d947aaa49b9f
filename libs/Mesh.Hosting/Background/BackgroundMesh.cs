using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using Mesh.Contracts.Timing;
using Mesh.Hosting.Services;
using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;

namespace Mesh.Hosting.Background;

/// <summary>Starts <c>mesh serve</c> on a data folder, apart from the terminal.</summary>
/// <param name="variable">Of the environment.</param>
/// <param name="isMachineRunning">Only for a computer whose joined machine takes the place of its own mesh.</param>
public sealed class BackgroundMesh(
    string data, Func<string, string?> variable, Action<string> say, TimeProvider time, Func<bool>? isMachineRunning = null)
{
    /// <summary>The child's first argument. The data folder follows.</summary>
    public const string Command = "serve-in-background";

    private const string ModelsVariable = "Mesh__Models";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20), StartTimeout = TimeSpan.FromMinutes(2), EndTimeout = TimeSpan.FromMinutes(1);

    private readonly long _began = time.GetTimestamp();
    private Task<ToolException>? _end;

    /// <summary>Returns when a router listens for the folder: that of a new mesh, or of one that runs or that somebody else is starting.</summary>
    /// <param name="firstModel">Gives the entry of <c>Mesh__Models</c> that a new mesh begins with, in place of the bundled models; null: none.</param>
    /// <returns>Whether this call started it.</returns>
    /// <exception cref="ToolException">It did not start.</exception>
    public async Task<bool> StartAsync(Func<string?> firstModel, CancellationToken cancellationToken)
    {
        if (!Directory.Exists(data))
            OwnerOnly.MakeFolder(data);
        FileStream? turn;
        while ((turn = FileLock.TryTake(Path.Combine(data, "start.lock"))) is null)
            await PauseAsync(cancellationToken);
        await using (turn)
        {
            for (; isMachineRunning?.Invoke() ?? DataLock.IsHeld(data); await PauseAsync(cancellationToken))
                if (await ListensAsync(cancellationToken))
                    return false;
            // A mesh that was killed has left its address, where another program may listen by now.
            RouterAddress.Forget(data);
            say("Starting the mesh in the background. `mesh down` stops it.");
            _end = WatchAsync(Start(firstModel()));
            // No look at the folder's lock here: that takes the lock for a moment, and the child would think that another mesh has it.
            for (; !await ListensAsync(cancellationToken); await PauseAsync(cancellationToken))
                if (_end.IsCompleted)
                    throw await _end;
            return true;
        }
    }

    /// <summary>For a command that has lost the mesh which it started. A worker may find a wrong setting after the router has begun to listen.</summary>
    /// <returns>Null: it has not ended.</returns>
    public async Task<ToolException?> WhyEndedAsync(CancellationToken cancellationToken)
    {
        if (_end is null || await ListensAsync(cancellationToken))
            return null;
        await Task.WhenAny(_end, Task.Delay(EndTimeout, time, cancellationToken));
        return _end.IsCompleted ? await _end : null;
    }

    private Process Start(string? firstModel)
    {
        var start = ChildRun.Own("mesh", Command, data);
        // It must not hold the user's folder, which may be deleted or unmounted. So relative paths are resolved here.
        start.WorkingDirectory = data;
        var paths = PathSettings.Resolve(GivenPath.Here, setting => variable(setting.Replace(":", "__")))
            .Select(path => (path.Setting.Replace(":", "__"), path.Path)).Concat(HubSettings.FullPaths(variable));
        foreach (var (name, path) in paths)
            start.Environment[name] = path;
        if (ModelStores.OllamaFolder(variable) is { } ollama)
            start.Environment[ModelStores.OllamaVariable] = ollama;
        start.Environment["Mesh__Data"] = data;
        if (firstModel is not null)
            start.Environment[ModelsVariable] = start.Environment.TryGetValue(ModelsVariable, out var named) && named is { Length: > 0 }
                ? string.Join(';', named.Split(';').Prepend(firstModel).Distinct())
                : firstModel;
        // Whoever reads this command's output must not have to wait for the mesh, so it inherits no handle.
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError, start.InheritedHandles) = (true, true, true, []);
        // On Windows it needs a hidden console, or each of its children would open a window.
        (start.StartDetached, start.CreateNoWindow) = (!OperatingSystem.IsWindows(), true);
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception fault)
        {
            throw new ToolException(ExitCode.Refused, $"The mesh did not start: {fault.Message}");
        }
    }

    /// <returns>Why it ended.</returns>
    private async Task<ToolException> WatchAsync(Process child)
    {
        using (child)
        {
            var error = new char[ChildRun.MaxCharacters];
            var length = await child.StandardError.ReadBlockAsync(error);
            await child.WaitForExitAsync();
            var said = new string(error, 0, length).Trim().Replace("error: ", "").ReplaceLineEndings(" ");
            return new(ExitCode.Refused, $"The mesh has ended{(said.Length > 0 ? $": {said}" : $" with exit code {child.ExitCode}.")} Its log is {ServiceLog.FileIn(data)}.");
        }
    }

    private async Task<bool> ListensAsync(CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(isMachineRunning is not null ? DoorAddress.Find(data) : RouterAddress.Read(data), UriKind.Absolute, out var router))
            return false;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        // Windows repeats a refused connection for two seconds.
        using var deadline = new Deadline(PollInterval * 5, time, cancellationToken);
        try
        {
            await socket.ConnectAsync(router.Host, router.Port, deadline.Token);
            return true;
        }
        catch (Exception fault) when (fault is SocketException || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    private Task PauseAsync(CancellationToken cancellationToken) => time.GetElapsedTime(_began) < StartTimeout
        ? Task.Delay(PollInterval, time, cancellationToken)
        : throw new ToolException(ExitCode.TimedOut, $"The mesh did not start within {StartTimeout.TotalSeconds:0} s. See {ServiceLog.FileIn(data)}. `mesh down` stops it.");
}
