using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;

namespace Mesh.Splitting.Stages;

/// <summary>The places where a worker can run stages.</summary>
internal interface IStageHosts
{
    /// <summary>The worker itself, and the connected own machines that take stages. A host stays the same object until its connection ends.</summary>
    IReadOnlyList<IStageHost> All { get; }

    /// <summary>Completes when a machine comes or goes, or its room changes.</summary>
    Task Changed { get; }
}

/// <summary>Every call ends when the host falls silent, and throws <see cref="StageException"/> when it fails.</summary>
internal interface IStageHost
{
    string Name { get; }

    bool IsJoined { get; }

    /// <summary>The cards of the whole models that a machine serves, loaded or not.</summary>
    IReadOnlyList<ModelCard> Models { get; }

    /// <summary>What this expert's own stage holds there counts as free.</summary>
    Task<HostRoom> RoomAsync(ExpertId expert, CancellationToken cancellationToken);

    /// <summary>Brings the file to the host's disk, as far as it is not there. A stage that runs is not disturbed.</summary>
    /// <param name="progress">Bytes of the file that the host has.</param>
    Task FetchAsync(StageOrder order, StageFile file, Action<long> progress, CancellationToken cancellationToken);

    /// <summary>Loads a stage whose file is there. It replaces the expert's earlier stage on this host.</summary>
    Task<IStage> LoadAsync(StageOrder order, CancellationToken cancellationToken);
}

/// <summary>A loaded stage. Disposing it frees its memory, and never throws.</summary>
internal interface IStage : IAsyncDisposable
{
    /// <summary>Of its own file: its context, speeds and offload.</summary>
    ModelCard Card { get; }

    /// <summary>Cancelled when its host is gone, leaves, or has dropped it.</summary>
    CancellationToken Lost { get; }

    /// <summary>A new link to a <see cref="Mesh.Inference.Chains.StageServer"/>, for reading and writing at once. Disposing it ends the link, but not the stage.</summary>
    Task<Stream> ConnectAsync(CancellationToken cancellationToken);
}

/// <param name="Bytes">The most that a stage can get, once the mesh has unloaded its other models and stages there.</param>
/// <param name="FreeBytes">What a stage can get now.</param>
/// <param name="GpuBytes">How much of <paramref name="Bytes"/> lies on GPUs.</param>
/// <param name="DiskBytes">The longest file that it can keep.</param>
/// <param name="Kept">The expert's stages whose files it has, whole or in part, the last used first.</param>
public sealed record HostRoom(long Bytes, long FreeBytes, long GpuBytes, int Cores, long DiskBytes, IReadOnlyList<LayerRange> Kept);

/// <param name="File">See <see cref="StageFile.Id"/>.</param>
/// <param name="MemoryBytes">Its budget. The host sets all of it aside.</param>
/// <param name="CacheType">This and the next two replace the host's own settings, because the plan has counted on them.</param>
public sealed record StageOrder(ExpertId Expert, string File, LayerRange Layers, long MemoryBytes, int ContextLength, string CacheType, int BatchTokens, bool Deterministic)
{
    /// <inheritdoc cref="ExpertSpec.GpuLayers"/>
    public int GpuLayers { get; init; } = ExpertSpec.FittingLayers;

    /// <inheritdoc cref="ExpertSpec.Threads"/>
    public int? Threads { get; init; }

    /// <summary>Only for the worker's own stage.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public string? DraftModelPath { get; init; }
}

/// <summary>A host cannot run its stage, or is gone. The message is for people, and names the host.</summary>
internal sealed class StageException(string message, Exception? inner = null) : Exception(message, inner);
