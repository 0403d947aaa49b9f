using System.Runtime.InteropServices;
using Mesh.Hosting.Terminal;

namespace Mesh.Hosting.Stopping;

/// <summary>Ctrl+C, SIGTERM, the end of the terminal and <c>mesh down</c> stop everything in order. A second Ctrl+C waits for nothing.</summary>
public sealed class StopRequests : IDisposable
{
    private const int Interrupted = 130;
    private readonly Action _stop;
    private readonly Screen _screen;
    private readonly StopPort _port;
    private readonly PosixSignalRegistration[] _registrations;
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
    }

    public void Dispose()
    {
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

    private void Stop()
    {
        _hasCome = true;
        // At once: while it is still starting, or the orchestrator hangs, the orderly end may be a while away.
        _screen.OnStopping();
        _stop();
    }
}
