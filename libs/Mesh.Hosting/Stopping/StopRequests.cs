using System.Runtime.InteropServices;
using Mesh.Hosting.Terminal;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Stopping;

/// <summary>
/// Ctrl+C, SIGTERM, the end of the terminal, <c>mesh down</c> and the mark of a <see cref="ReplacedHome"/> stop everything in order.
/// A second Ctrl+C waits for nothing.
/// </summary>
public sealed class StopRequests : IDisposable
{
    private const int Interrupted = 130;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private readonly Action _stop;
    private readonly Screen _screen;
    private readonly StopPort _port;
    private readonly PosixSignalRegistration[] _registrations;
    private readonly ITimer? _replacement;
    private int _interrupts;
    private static volatile bool _hasCome;

    /// <summary>What still complains is being ended.</summary>
    public static bool HasCome => _hasCome;

    /// <param name="data">The data folder, which this process holds.</param>
    /// <param name="stop">Begins the orderly end. It may be called several times.</param>
    public StopRequests(string data, Action stop, Screen screen, TimeProvider time)
    {
        (_stop, _screen) = (stop, screen);
        _registrations = [.. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP }.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];
        _port = new(data, Stop, time);
        // A home that was marked at its start runs by its owner's wish. The gateway that marks it may be another process.
        if (!ReplacedHome.IsMarked(data))
            _replacement = time.CreateTimer(_ => StopIfReplaced(data), null, PollInterval, PollInterval);
    }

    public void Dispose()
    {
        _replacement?.Dispose();
        _port.Dispose();
        Array.ForEach(_registrations, registration => registration.Dispose());
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        if (signal.Signal == PosixSignal.SIGINT && Interlocked.Increment(ref _interrupts) > 1)
            Environment.Exit(Interrupted);
        Stop();
    }

    private void StopIfReplaced(string data)
    {
        if (_screen.IsStopping || !ReplacedHome.IsMarked(data))
            return;
        _screen.Write("Stopping, because this home was replaced. What it stored from now on would not reach the mesh.");
        Stop();
    }

    private void Stop()
    {
        _hasCome = true;
        // At once: while it is still starting, or the orchestrator hangs, the orderly end may be a while away.
        _screen.OnStopping();
        _stop();
    }
}
