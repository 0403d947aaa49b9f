namespace Mesh.Pools.Replicas;

/// <summary>The settings of the table. docs/reference/settings.md explains each under the same name.</summary>
public sealed record ReplicaOptions(TimeSpan WatchInterval, TimeSpan CallTimeout, TimeSpan MaxRetryDelay, TimeSpan MoveGrace, TimeSpan TokenizerGrace)
{
    /// <summary>False: another router decides what is loaded before anybody asks.</summary>
    public bool Preloads { get; init; } = true;

    public bool OwnWorkers { get; init; }

    public bool UntrustedReplicas { get; init; }

    /// <summary>Gives a task that is complete unless the mesh sleeps. Idle replicas are checked more rarely meanwhile.</summary>
    public Func<Task> Awake { get; init; } = () => Task.CompletedTask;

    /// <summary>Spreads the pauses. A simulation gives a seeded one.</summary>
    public Random Random { get; init; } = Random.Shared;
}
