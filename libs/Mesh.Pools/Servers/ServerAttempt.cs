using Mesh.Contracts.Servers;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Servers;

/// <summary>One request at one server. It counts in that server's load until it is disposed, and measures its speed.</summary>
public sealed class ServerAttempt : IDisposable
{
    /// <summary>Fewer tokens say more of the network than of the server.</summary>
    private const int MinAnswerTokens = 4, MinPromptTokens = 128;

    /// <summary>A machine that is switched off closes no connection. So a server that has stopped listing its models may be silent only this long.</summary>
    private static readonly TimeSpan LostTimeout = TimeSpan.FromSeconds(3);

    private readonly ServerReplica _replica;
    private readonly TimeProvider _time;
    private readonly PromptPrefix _prompt;
    private readonly CancellationTokenSource _silence, _stop;
    private readonly CancellationTokenRegistration _whenLost;
    private readonly int _timedPromptTokens;
    private long _last;
    private double _seconds;

    /// <param name="known">The tokens of the prompt that the server has read.</param>
    /// <param name="mayGiveUp">There is another server.</param>
    internal ServerAttempt(ExpertPeer peer, PromptPrefix prompt, int known, bool mayGiveUp, TimeProvider time, CancellationToken cancellationToken)
    {
        (Peer, _replica, _prompt, _time, _last) = (peer, (ServerReplica)peer.Channel, prompt, time, time.GetTimestamp());
        _timedPromptTokens = _replica is { Load.Sessions: 0, Model.IsLoaded: true } ? prompt.Tokens - known : 0;
        _silence = new(Timeout.InfiniteTimeSpan, time);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, mayGiveUp ? _silence.Token : default);
        _whenLost = _replica.Lost.Register(() => _silence.CancelAfter(LostTimeout));
        _replica.Load.AddSessions(1);
        _replica.OnUsed();
    }

    public ExpertPeer Peer { get; }

    public IServer Server => _replica.Server;

    /// <summary>As this server calls it.</summary>
    public string Model => _replica.Model.Name;

    public ServerModel Listed => _replica.Model;

    public ServerPace Pace => _replica.Pace;

    /// <summary>The token for the call.</summary>
    public CancellationToken Stopped => _stop.Token;

    /// <summary>The pieces of the answer that have come.</summary>
    public int Pieces { get; private set; }

    /// <returns>The time since the event before, or since the start.</returns>
    public TimeSpan OnEvent(in ServerEvent next)
    {
        var (pace, elapsed) = (_replica.Pace, _time.GetElapsedTime(_last, _last = _time.GetTimestamp()));
        if (_replica.Lost.IsCancellationRequested)
            _silence.CancelAfter(LostTimeout);
        if (next.Kind == ServerEventKind.End)
        {
            // A server that has held its tokens back shows nothing of its speed.
            if (Pieces >= MinAnswerTokens && (next.Usage?.AnswerTokens ?? 0) <= 2 * Pieces)
                pace.OnAnswer(_seconds / (Pieces - 1));
            return elapsed;
        }
        _replica.Load.AddTokens(1);
        if (Pieces++ == 0)
            OnFirst(elapsed);
        else
            _seconds += elapsed.TotalSeconds / pace.Writing;
        return elapsed;
    }

    public void Dispose()
    {
        _whenLost.Dispose();
        _stop.Dispose();
        _silence.Dispose();
        _replica.Pace.AddWriting(Pieces > 0 ? -1 : 0);
        _replica.Load.AddSessions(-1);
    }

    private void OnFirst(TimeSpan elapsed)
    {
        _replica.Load.AddRequest();
        _replica.Pace.AddWriting(1);
        _replica.Pace.Remember(_prompt);
        // The next request may come before the server's next list.
        if (!_replica.Model.IsLoaded)
            _replica.Model = _replica.Model with { IsLoaded = true };
        if (_timedPromptTokens >= MinPromptTokens)
            _replica.Pace.OnPrompt(elapsed.TotalSeconds / _timedPromptTokens);
    }
}
