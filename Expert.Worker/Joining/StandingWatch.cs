using Mesh.Contracts.Experts;

namespace Expert.Worker.Joining;

/// <summary>Asks what the mesh makes of this machine's models: whose replicas they are, and whether it takes them at all.</summary>
internal sealed class StandingWatch(JoinedExperts experts, Func<CancellationToken, Task<ReplicaStanding[]>> ask, Action<string> say, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ExpertId, string> _told = [];

    /// <summary>It asks a few times after a stream has opened or closed, and goes on only while no router has one. So a machine that answers costs the mesh nothing.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(FirstPause, time);
        var (streams, pause, asked) = (0, FirstPause, time.GetTimestamp());
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (experts.All.Count(expert => expert.HasStreams) is var now && now != streams)
                (streams, pause) = (now, FirstPause / 2);
            if (time.GetElapsedTime(asked) < pause || (pause == LongestPause && streams > 0))
                continue;
            await AskAsync(cancellationToken);
            (asked, pause) = (time.GetTimestamp(), pause * 2 < LongestPause ? pause * 2 : LongestPause);
        }
    }

    private async Task AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var standing in await ask(cancellationToken))
                if (standing.Rejection is { } reason)
                    experts.OnRejected(standing.Id, reason);
                else if (LineOf(standing) is { } line && _told.GetValueOrDefault(standing.Id) != line)
                    say(_told[standing.Id] = line);
        }
        catch (Exception fault) when (fault is HttpRequestException or JoinRefusedException || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // The mesh is away, or of an earlier release. The connection reports what matters of that.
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
