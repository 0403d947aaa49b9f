using System.Runtime.InteropServices;

namespace Mesh.Tool;

/// <summary>Those of this process.</summary>
internal sealed partial class StandardStreams : IStandardStreams
{
    private const short PollOut = 4, PollError = 8, PollHangUp = 16;

    // A read cannot be cancelled, so the next caller gets its key.
    private Task<ConsoleKeyInfo>? _key;

    public Stream? Pipe => Console.IsInputRedirected ? Console.OpenStandardInput() : null;

    public bool IsOutputTerminal => !Console.IsOutputRedirected;

    /// <remarks>.NET hides the error of a write to a closed pipe.</remarks>
    public bool IsOutputClosed
    {
        get
        {
            var output = new PollRequest { Descriptor = 1, Events = PollOut };
            return !OperatingSystem.IsWindows() && Poll(ref output, 1, 0) > 0 && (output.Found & (PollError | PollHangUp)) != 0;
        }
    }

    public async Task<ConsoleKeyInfo> ReadKeyAsync(CancellationToken cancellationToken)
    {
        var key = await (_key ??= Task.Run(() => Console.ReadKey(intercept: true), CancellationToken.None)).WaitAsync(cancellationToken);
        _key = null;
        return key;
    }

    public void MarkPastes(bool isOn)
    {
        // Windows hands keys to a console program, and no marks.
        if (!OperatingSystem.IsWindows() && Environment.GetEnvironmentVariable("TERM") != "dumb" && (IsOutputTerminal || !Console.IsErrorRedirected))
            (IsOutputTerminal ? Console.Out : Console.Error).Write(isOn ? "\e[?2004h" : "\e[?2004l");
    }

    public IDisposable OnInterrupt(Action interrupt) => PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
    {
        signal.Cancel = true;
        interrupt();
    });

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollRequest request, nuint count, int timeout);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollRequest
    {
        public int Descriptor;
        public short Events, Found;
    }
}
