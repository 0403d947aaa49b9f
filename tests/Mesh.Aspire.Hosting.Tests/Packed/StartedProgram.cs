using System.Collections.Concurrent;
using System.Diagnostics;
using Mesh.Testing;

namespace Mesh.Aspire.Hosting.Tests.Packed;

/// <summary>A process and its output. It ends with the test.</summary>
internal sealed class StartedProgram : IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(6);

    private readonly Process _process;
    private readonly ConcurrentQueue<string?> _lines = [];

    public StartedProgram(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public string Output => string.Join('\n', _lines);

    /// <summary>The program's end ends the wait.</summary>
    public Task UntilAsync(Func<Task<bool>> holds, string what) => Eventually.HoldsAsync(
        () => _process.HasExited ? throw new InvalidOperationException(Output) : holds(), what, StartLimit, () => Output,
        fault => fault is HttpRequestException or TaskCanceledException, TimeSpan.FromMilliseconds(250));

    public async Task<int> ExitAsync(TimeSpan limit)
    {
        using var deadline = new CancellationTokenSource(limit);
        await _process.WaitForExitAsync(deadline.Token);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(StartLimit);
        _process.Dispose();
    }
}
