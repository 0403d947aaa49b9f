namespace Mesh.Pools.Replicas;

/// <summary>The settings of the table. docs/settings.md explains each under the same name.</summary>
public sealed record ReplicaOptions(TimeSpan WatchInterval, TimeSpan CallTimeout, TimeSpan MaxRetryDelay, TimeSpan MoveGrace, TimeSpan TokenizerGrace)
{
    public bool OwnWorkers { get; init; }

    public bool UntrustedReplicas { get; init; }

    /// <summary>Spreads the pauses. A simulation gives a seeded one.</summary>
    public Random Random { get; init; } = Random.Shared;
}
