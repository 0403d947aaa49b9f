using Mesh.Hosting.Terminal;

namespace Mesh.Hosting.Serve;

/// <summary>What <c>mesh serve</c> prints. Lines come from any thread.</summary>
internal sealed class ServeTerminal : IDisposable
{
    /// <summary>An outage is news only when it lasts. So the news is looked at again for a while after each line, and not at all in an idle mesh.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1), Lively = TimeSpan.FromSeconds(40);

    private readonly Lock _gate = new();
    private readonly ServiceLines _lines;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _newest;

    public ServeTerminal(string[] services, Verbosity verbosity, TimeProvider time)
    {
        (_time, Screen) = (time, new(time));
        News = new(Screen.Write, Screen.IsTerminal, time);
        Progress = new(Screen, News, verbosity, time);
        _lines = new(services, Screen, News, verbosity, new("shown with --verbose", time));
        _timer = time.CreateTimer(_ => SayChanges(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Screen Screen { get; }

    public MeshNews News { get; }

    public StartProgress Progress { get; }

    /// <inheritdoc cref="ServiceLines.Show"/>
    public void Show(string service, string line, bool isError)
    {
        lock (_gate)
        {
            _lines.Show(service, line, isError);
            _newest = _time.GetTimestamp();
            _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <inheritdoc cref="ServiceLines.Say"/>
    public void Say(string service, string predicate)
    {
        lock (_gate)
            _lines.Say(service, predicate);
    }

    public void Dispose() => _timer.Dispose();

    private void SayChanges()
    {
        lock (_gate)
        {
            if (Screen.IsStopping)
                return;
            News.SayChanges();
            if (_time.GetElapsedTime(_newest) < Lively)
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }
    }
}
