using System.ComponentModel;
using System.Diagnostics;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Timing;
using Mesh.Documents.Extraction.Formats;
using Mesh.Platform.Processes;

namespace Mesh.Documents.Extraction.Child;

/// <summary>Child processes that parse one file at a time. They are reused, and end when they are idle. Safe for concurrent use.</summary>
internal sealed class ParserPool(string program, int size, TimeSpan timeout, bool isBackground, TimeProvider time) : IDisposable
{
    private const int MaxHeapBytes = 1 << 30, FullTimeBytes = 4 << 20;

    /// <summary>How .NET ends after a stack overflow, on Unix and on Windows.</summary>
    private const int Aborted = 134, StackOverflow = unchecked((int)0xC00000FD);

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30), QueueTimeout = TimeSpan.FromMinutes(15);

    /// <summary>What .NET needs to start. The router's other variables may hold secrets.</summary>
    private static readonly string[] Inherited = ["DOTNET_ROOT", "DOTNET_ROLL_FORWARD", "LD_LIBRARY_PATH", "SystemRoot"];

    private readonly SemaphoreSlim _slots = new(size);
    private readonly CancellationTokenSource _disposed = new();
    private readonly List<(Process Child, ITimer Timer)> _idle = [];

    public async Task<Document> ParseAsync(FileFormat format, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        using var waiting = new Deadline(QueueTimeout, time, cancellationToken, _disposed.Token);
        try
        {
            await _slots.WaitAsync(waiting.Token);
        }
        catch (OperationCanceledException) when (waiting.HasPassed)
        {
            throw new IOException("Too many files are waiting to be read. Please try again later.");
        }
        try
        {
            return await ParseAsync(TakeIdle() ?? Start(), format, bytes, cancellationToken);
        }
        finally
        {
            _slots.Release();
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        while (TakeIdle() is { } child)
            End(child);
    }

    private async Task<Document> ParseAsync(Process child, FileFormat format, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        // A small file that hangs its parser must not hold up the others for long.
        var allowed = timeout * Math.Min(1, 0.25 + (double)bytes.Length / FullTimeBytes);
        using var deadline = new Deadline(allowed, time, cancellationToken, _disposed.Token);
        var isReusable = true;
        try
        {
            // Not every system can cancel a call on a pipe, but each ends it with the process.
            using var stop = deadline.Token.Register(child.Kill);
            var reply = await ParserWire.AskAsync(child.StandardInput.BaseStream, child.StandardOutput.BaseStream, format, bytes, deadline.Token);
            return reply.Document ?? throw new DocumentException(reply.Refusal, reply.IsUnsupported);
        }
        catch (Exception fault) when (fault is not DocumentException)
        {
            isReusable = false;
            await child.WaitForExitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            throw (child.HasExited ? child.ExitCode : -1) switch
            {
                _ when deadline.HasPassed => new DocumentException($"Reading the file took more than {allowed.TotalSeconds:0} seconds. Split it."),
                ParserProgram.OutOfMemory =>
                    new DocumentException($"Reading the file takes more than {MaxHeapBytes >> 20} MiB of memory. Split it."),
                Aborted or StackOverflow => Refusals.TooDeep(),
                // Such as the signal that stops the mesh, which must not fail a file for good.
                var code => (Exception)new IOException($"The process that reads files ended with code {code}. Please try again.", fault),
            };
        }
        finally
        {
            lock (_idle)
                if (isReusable && !deadline.Token.IsCancellationRequested)
                    _idle.Add((child, time.CreateTimer(_ => Expire(child), null, IdleTimeout, Timeout.InfiniteTimeSpan)));
                else
                    End(child);
        }
    }

    private Process Start()
    {
        var start = ChildRun.Own(program, ParserProgram.Command);
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true, true);
        foreach (var name in start.Environment.Keys.ToList())
            if (!Inherited.Any(kept => name.StartsWith(kept, StringComparison.OrdinalIgnoreCase)))
                start.Environment.Remove(name);
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{MaxHeapBytes:X}";
        // A process that is killed leaves its diagnostic sockets behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        try
        {
            var child = Process.Start(start)!;
            // What a parser prints may quote the file, so it is read and dropped.
            child.BeginErrorReadLine();
            if (isBackground)
                Lower(child);
            return child;
        }
        catch (Win32Exception fault)
        {
            throw new IOException($"The process that reads files did not start: {fault.Message}", fault);
        }
    }

    private static void Lower(Process child)
    {
        try
        {
            child.PriorityClass = ProcessPriorityClass.BelowNormal;
        }
        catch (Exception fault) when (fault is Win32Exception or InvalidOperationException)
        {
            // The whole mesh runs at a lower priority still, or the child has ended, which its first file shows.
        }
    }

    private Process? TakeIdle()
    {
        lock (_idle)
            while (_idle is [.., var (child, timer)])
            {
                timer.Dispose();
                _idle.RemoveAt(_idle.Count - 1);
                if (!child.HasExited)
                    return child;
                End(child);
            }
        return null;
    }

    private void Expire(Process child)
    {
        lock (_idle)
            if (_idle.RemoveAll(idle => idle.Child == child) > 0)
                End(child);
    }

    private static void End(Process child)
    {
        child.Kill();
        // Disposing a process leaves the pipes open that were used.
        child.StandardInput.BaseStream.Dispose();
        child.StandardOutput.Dispose();
        child.Dispose();
    }
}
