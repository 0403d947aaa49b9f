using Mesh.Contracts.Experts;
using Mesh.Joining.Dialling;

namespace Mesh.Joining;

/// <summary>Asks what the mesh makes of this machine's models: whose replicas they are, and whether it takes them at all.</summary>
/// <param name="countStreams">Counts the models that a router has a stream to.</param>
internal sealed class StandingWatch(
    Func<int> countStreams, Func<CancellationToken, Task<ReplicaStanding[]>> ask, Action<ExpertId, string> onRejected, Action<string> say, TimeProvider time)
{
    /// <summary>Each question costs a gateway a TLS handshake. So pauses grow from the first to the longest, and after that an answer holds for a long time.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromMinutes(1), AnsweredPause = TimeSpan.FromMinutes(30);

    /// <summary>After streams have closed. Those of a router that restarts are often back by then, and nothing is asked.</summary>
    private static readonly TimeSpan ChangePause = TimeSpan.FromSeconds(20);

    private readonly Dictionary<ExpertId, string> _told = [];
    private (long Since, TimeSpan Pause) _next = (time.GetTimestamp(), FirstPause);
    private TimeSpan _backoff = FirstPause;
    private int _streams, _mostStreams;

    /// <summary>At the last question. Null: it got no answer.</summary>
    private int? _answeredStreams;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(FirstPause, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
            await TickAsync(cancellationToken);
    }

    /// <summary>It asks a few times after the start and after a model's first stream, and once after other changes. A machine that answers costs the mesh nothing.</summary>
    internal async Task TickAsync(CancellationToken cancellationToken)
    {
        if (countStreams() is var streams && streams != _streams)
        {
            if (streams > _mostStreams)
                (_mostStreams, _backoff) = (streams, FirstPause);
            _streams = streams;
            Plan(_backoff < ChangePause ? _backoff : ChangePause);
        }
        if (time.GetElapsedTime(_next.Since) < _next.Pause || (_backoff == LongestPause && streams > 0 && streams == _answeredStreams))
            return;
        _answeredStreams = await AskAsync(cancellationToken) ? streams : null;
        _backoff = _backoff * 2 < LongestPause ? _backoff * 2 : LongestPause;
        Plan(_backoff == LongestPause && _answeredStreams is not null ? AnsweredPause : _backoff);
    }

    /// <summary>Up to three quarters shorter, so that machines that saw the same change do not ask together.</summary>
    private void Plan(TimeSpan pause) => _next = (time.GetTimestamp(), pause * (1 - Random.Shared.NextDouble() * 0.75));

    /// <returns>False: the mesh is away. The connection reports that.</returns>
    private async Task<bool> AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var standing in await ask(cancellationToken))
                if (standing.Rejection is { } reason)
                    onRejected(standing.Id, reason);
                else if (LineOf(standing) is { } line && _told.GetValueOrDefault(standing.Id) != line)
                    say(_told[standing.Id] = line);
            return true;
        }
        catch (Exception fault) when (fault is HttpRequestException or JoinRefusedException || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // A mesh that refuses the question would do so again.
            return fault is JoinRefusedException;
        }
    }

    private static string? LineOf(ReplicaStanding standing) => standing switch
    {
        { ReplicaOf: null } => null,
        { OnlyByName: true } => $"{standing.Id} has the same files as '{standing.ReplicaOf}', but answers only under its own name, because this machine is untrusted. "
            + "The mesh's operator can change that with Mesh__UntrustedReplicas=true.",
        _ => $"{standing.Id} answers as a replica of '{standing.ReplicaOf}'.",
    };
}
