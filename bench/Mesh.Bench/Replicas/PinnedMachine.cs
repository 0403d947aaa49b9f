using System.Diagnostics;
using Dapr.Conformance.Tests.Workflows.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Replicas;

/// <summary><c>mesh join</c> with a real model, on one core and with one thread.</summary>
internal sealed class PinnedMachine(string name, int core) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-machine-").FullName;
    private readonly OrphanGuard _guard = new();
    private Process? _process;

    public string Name => name;

    public TimeSpan ProcessorTime
    {
        get
        {
            _process!.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <param name="token">Null: it has joined before.</param>
    public void Start(string? token)
    {
        string[] join = ["-c", $"{core}", "dotnet", Models.Tool, "join", "--models", Models.Larger, "--data", _folder];
        _process = Process.Start(new ProcessStartInfo("taskset", token is null ? join : [.. join, token]) { Environment = { ["Mesh__Inference__Threads"] = "1" } })!;
        _guard.Watch(_process.Id);
    }

    public async Task KillAsync()
    {
        using var process = _process;
        if (process is null)
            return;
        _process = null;
        process.Kill();
        await process.WaitForExitAsync();
        _guard.Forget(process.Id);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _guard.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
