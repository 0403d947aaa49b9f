using System.ComponentModel;
using System.Diagnostics;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Trial;

/// <summary>A Dapr installation does not work here. The message says why.</summary>
internal sealed class UnusableDaprException(string message) : Exception(message);

/// <summary>One of Dapr's programs, started to see whether it works. Disposing kills it.</summary>
internal sealed class TrialProcess : IAsyncDisposable
{
    private const int MaxKeptChars = 4096, MaxShownChars = 240;
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);
    private readonly Process _process;
    private readonly Task<string> _output, _error;

    /// <exception cref="UnusableDaprException">The system does not start it.</exception>
    public TrialProcess(string program, IEnumerable<object> arguments, string folder, IReadOnlyDictionary<string, string>? environment = null)
    {
        Name = Path.GetFileNameWithoutExtension(program);
        var start = new ProcessStartInfo(Path.GetFullPath(program), arguments.Select(argument => $"{argument}"))
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        try
        {
            _process = Process.Start(start)!;
        }
        catch (Win32Exception fault)
        {
            throw new UnusableDaprException($"{Name} does not run on this machine ({new Win32Exception(fault.NativeErrorCode).Message})");
        }
        (_output, _error) = (TailAsync(_process.StandardOutput), TailAsync(_process.StandardError));
        Exited = _process.WaitForExitAsync();
    }

    public string Name { get; }

    /// <summary>Completes when the process has ended.</summary>
    public Task Exited { get; }

    /// <summary>Waits for its end.</summary>
    /// <returns>The end of its standard output.</returns>
    /// <exception cref="UnusableDaprException">Its exit code is not 0.</exception>
    public async Task<string> OutputAsync(CancellationToken cancellationToken)
    {
        await _process.WaitForExitAsync(cancellationToken);
        return _process.ExitCode == 0 ? await _output.WaitAsync(cancellationToken) : throw await EndedAsync(cancellationToken);
    }

    /// <summary>Once it has exited: its exit code and its last line.</summary>
    public async Task<UnusableDaprException> EndedAsync(CancellationToken cancellationToken)
    {
        var said = string.Join('\n', await Task.WhenAll(_output, _error).WaitAsync(cancellationToken));
        var last = said.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();
        return new($"{Name} ended with exit code {_process.ExitCode}{(last is null ? "" : $" ({Shown(last)})")}");
    }

    /// <summary>Short and on one line. Of a line of Dapr's log, the message and what follows it.</summary>
    public static string Shown(string text)
    {
        var message = text[Math.Max(0, text.IndexOf("msg=", StringComparison.Ordinal))..].Trim();
        return string.Concat(message.Take(MaxShownChars).Select(letter => char.IsControl(letter) ? ' ' : letter));
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        using var deadline = new CancellationTokenSource(EndTimeout);
        await _process.WaitForExitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process.Dispose();
    }

    private static async Task<string> TailAsync(StreamReader reader)
    {
        using (reader)
        {
            var (tail, buffer) = ("", new char[MaxKeptChars]);
            while (await reader.ReadAsync(buffer) is > 0 and var count)
                tail = string.Concat(tail.AsSpan(Math.Max(0, tail.Length + count - MaxKeptChars)), buffer.AsSpan(0, count));
            return tail;
        }
    }
}
