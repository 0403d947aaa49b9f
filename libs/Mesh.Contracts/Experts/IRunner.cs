namespace Mesh.Contracts.Experts;

/// <summary>A runner as a router calls it: in its own process, over a link, or through Dapr. Safe for concurrent use.</summary>
/// <remarks>
/// A call lasts as long as its work, so its token must bring the deadline. Only <see cref="WantAsync"/> always ends soon.
/// All throw <see cref="ExpertUnreachableException"/> when the runner is silent, the mesh is halted, or the work has failed.
/// </remarks>
public interface IRunner
{
    /// <summary>The work goes on in the background.</summary>
    /// <param name="spec">Is read only for <see cref="Wanted.Inspected"/> and <see cref="Wanted.Loaded"/>.</param>
    /// <returns>The status after a moment. <see cref="ExpertState.Unknown"/>: the runner has no specification of the replica.</returns>
    Task<ExpertStatus> WantAsync(ReplicaId replica, Wanted wanted, ExpertSpec? spec, CancellationToken cancellationToken);

    /// <summary>Takes and gives the bytes of <see cref="EmbeddingCodec"/> or <see cref="StateCodec"/>. It waits for a running load.</summary>
    Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken);

    /// <summary>One hash of its files and of the library. Replicas that share it give the same answers but for rounding.</summary>
    Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken);

    /// <summary>Its <see cref="ModelCard.Digest"/>.</summary>
    Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken);

    /// <summary>The <see cref="FilePiece"/> at this byte of the file that <see cref="ModelCard.TokenizerFile"/> names.</summary>
    Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken);

    /// <summary>The runner need not have the replica. The token stops the download.</summary>
    Task<DownloadReport> DownloadAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken);
}
