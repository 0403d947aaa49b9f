using Mesh.Inference.Windows;
using Mesh.Platform.Labs;

namespace Mesh.Inference.Decoding;

/// <summary>
/// When the next batch of a decode loop begins. Windows, their trials and phases are all behind this. For the decode thread.
/// </summary>
internal sealed class BatchPolicy : IDisposable
{
    /// <summary>Where a batch shall begin at once, a session that is not back by then has ended, or is far away.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(3);

    /// <summary>A shorter wait is not worth a sleep.</summary>
    private static readonly TimeSpan ShortestSleep = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(1);

    private readonly BatchWindow _window;
    private readonly IPhase? _phase;
    private readonly DecodeMetrics _metrics;

    /// <param name="lane">Its name among the phases.</param>
    public BatchPolicy(InferenceOptions options, int sequences, string lane, DecodeMetrics metrics)
    {
        (_phase, _metrics) = (options.Phases?.Join(lane), metrics);
        _window = options.Window ?? (options.BatchWindow == WindowPolicy.AtOnce
            ? new(TimeProvider.System, sequences, Gathering)
            : Lab.Experiments.Create<IWindowLab>().WindowOf(options.BatchWindow, sequences, Gathering, _phase));
    }

    /// <summary>May be read by any thread, as may <see cref="Phase"/>.</summary>
    public WindowState State => _window.State;

    public PhaseNow? Phase => _phase?.Now;

    public void OnAdmitted(StepWork work) => _window.Arrive(work.Sequence!.Id, work.Enqueued);

    public void OnAnswered(Sequence sequence) => _window.Answer(sequence.Id);

    public void OnLeft(Sequence sequence) => _window.Leave(sequence.Id);

    public void OnBegun(int sessions)
    {
        _window.BeginDecode(sessions);
        _phase?.OnBegun();
    }

    public void OnComputed(int sessions)
    {
        _metrics.Record(State, sessions);
        _window.EndDecode();
    }

    public void Dispose() => _phase?.Dispose();

    /// <summary>
    /// Waits until somebody comes, cancels or stops the loop, or the time is over; the loop then looks again.
    /// Between the parts of a step (a prompt in chunks) nobody is waited for.
    /// </summary>
    /// <returns>False: the next batch begins now.</returns>
    public bool Waits(List<StepWork> running, AutoResetEvent signal)
    {
        foreach (var work in running)
            if (work.BatchCount > 0)
                return false;
        var wait = _window.Wait();
        if (wait <= TimeSpan.Zero)
            return false;
        Pause(signal, wait);
        return true;
    }

    /// <summary>Until the signal, and for at most so long.</summary>
    public static void Pause(AutoResetEvent signal, TimeSpan wait)
    {
        if (wait >= ShortestSleep)
            signal.WaitOne(wait < LongestSleep ? wait : LongestSleep);
        else
            Thread.Yield();
    }
}
