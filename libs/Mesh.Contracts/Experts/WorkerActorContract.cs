namespace Mesh.Contracts.Experts;

/// <summary>The actors that tell routers which workers there are. The one of <see cref="ActorType"/> lives on any worker and keeps the list, in memory only.</summary>
public static class WorkerActorContract
{
    public const string ActorType = "WorkerActor", Id = "workers";

    /// <summary><c>WorkerProfile -> ()</c>: lists the worker for three times <see cref="AnnounceInterval"/>.</summary>
    public const string Announce = "AnnounceAsync";

    /// <summary><c>() -> WorkerProfile[]</c>. It lacks workers for a while after the actor has moved.</summary>
    public const string List = "ListAsync";

    /// <summary><c>() -> WorkerProfile</c>: of the worker that hosts the actor.</summary>
    public const string Profile = "ProfileAsync";

    /// <summary><c>NewsQuery -> RunnerNews</c>. It waits for a change, so each router calls an actor with an id of its own.</summary>
    public const string Follow = "FollowAsync";

    /// <summary><c>PromptDeletions -> int</c>: the number of files that the actor's worker has deleted.</summary>
    public const string DeletePrompts = "DeletePromptsAsync";

    public const int MaxWorkers = 256;

    /// <summary>The longest pause between two announcements of a worker.</summary>
    public static readonly TimeSpan AnnounceInterval = TimeSpan.FromSeconds(10);

    /// <summary>The type that only the worker with this <see cref="WorkerProfile.Key"/> hosts.</summary>
    public static string ActorTypeOn(string worker) => $"{ActorType}-{worker}";
}

/// <summary>What a worker says of itself.</summary>
/// <param name="Key">Names its own actor types. It stays the same when the worker restarts.</param>
/// <param name="Name">As in <see cref="ExpertStatus.Worker"/>.</param>
/// <param name="Hardware">Null while it takes no experts: it is still preparing its GPU, or stopping.</param>
public sealed record WorkerProfile(string Key, string Name, Hardware? Hardware, MachineMemory Memory)
{
    /// <summary>The same for workers that see the same model files.</summary>
    public string Files { get; init; } = "";

    /// <summary>Its computer's host name, for people.</summary>
    public string? HostName { get; init; }

    /// <inheritdoc cref="ExpertStatus.Computer"/>
    public Computer? Computer { get; init; }

    /// <summary>When its process began, by its own clock.</summary>
    public DateTimeOffset Started { get; init; }

    /// <summary>When it said this, by its own clock.</summary>
    public DateTimeOffset Told { get; init; }

    /// <summary>The experts that it has in memory.</summary>
    public IReadOnlyList<LoadedExpert> Experts { get; init; } = [];
}

/// <param name="GpuShare">Of its layers, 0 to 1.</param>
public sealed record LoadedExpert(ExpertId Id, double GpuShare)
{
    public static LoadedExpert Of(ExpertId id, ModelCard? card) =>
        new(id, card?.Offload is { Layers: > 0 } offload ? (double)(offload.GpuLayers - offload.CpuExpertLayers) / offload.Layers : 0);
}
