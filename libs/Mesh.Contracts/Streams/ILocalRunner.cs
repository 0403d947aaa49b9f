using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Streams;

/// <summary>A runner on the router's computer, which needs no sidecar and no ticket.</summary>
public interface ILocalRunner : IRunner
{
    Task<WorkerProfile> ProfileAsync(CancellationToken cancellationToken);

    /// <summary>Answers as soon as a status has changed since the query's revision, or when its wait is over.</summary>
    Task<RunnerNews> FollowAsync(NewsQuery query, CancellationToken cancellationToken);

    /// <returns>The number of files that it has deleted.</returns>
    Task<int> DeletePromptsAsync(PromptDeletions deletions, CancellationToken cancellationToken);

    Task<OpenedStream> OpenStepsAsync(StreamRequest request, CancellationToken cancellationToken);
}

/// <param name="IdleBeats">See <see cref="StreamContract.IdleBeatsHeader"/>.</param>
/// <param name="Signs">See <see cref="StreamContract.HeadsHeader"/>.</param>
/// <param name="Sender">Its frames go out until it is completed or <paramref name="Stop"/> ends.</param>
public sealed record StreamRequest(ReplicaId Replica, int IdleBeats, bool Signs, FrameSender Sender, CancellationToken Stop);

/// <summary>The reader disposes the replies, and then the connection.</summary>
public sealed record OpenedStream(Stream Replies, bool IsSigned, IDisposable? Connection);
