using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace Mesh.Store.Settings;

/// <summary>How steps reach an expert.</summary>
public enum TransportKind
{
    /// <summary>A duplex HTTP/2 stream to the worker that the expert's actor names.</summary>
    Direct,
    /// <summary>Calls of the expert's actor through the sidecar.</summary>
    Actor,
}

/// <summary>Which experts there are and how they are watched. Section <c>Mesh</c>.</summary>
public sealed class RegistryOptions
{
    public const string Section = "Mesh";

    /// <summary>GGUF files, folders, catalogue files or names to download, separated by <c>;</c>. On a router, <c>workers:</c> means the workers' list.</summary>
    /// <remarks>Empty: only experts that are registered at run time.</remarks>
    public string Models { get; set; } = "";

    /// <summary>How tokens reach workers: <c>Direct</c>, or <c>Actor</c> through the sidecars.</summary>
    public TransportKind Transport { get; set; } = TransportKind.Direct;

    /// <summary>Trust the scores that workers report. Otherwise peers must confirm them.</summary>
    /// <remarks>For workers that all run on one's own machines.</remarks>
    public bool OwnWorkers { get; set; }

    /// <summary>Let untrusted machines answer as replicas of your own experts. They can read those prompts.</summary>
    public bool UntrustedReplicas { get; set; }

    /// <summary>GGUF file whose tokenizer sets the family of <c>mesh</c>. Default: the first model that writes text.</summary>
    public string? Tokenizer { get; set; }

    /// <summary>Dapr state store for experts added at run time.</summary>
    [Required]
    public string StateStore { get; set; } = "statestore";

    /// <summary>How often an active expert is polled if its worker pushes no status.</summary>
    /// <remarks>Idle experts take turns. A broken stream is noticed at once.</remarks>
    [TimeRange("00:00:00.050", "00:01:00")]
    public TimeSpan WatchInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Timeout of an actor call.</summary>
    /// <remarks>A call to an expert without a host can block in the sidecar.</remarks>
    [TimeRange("00:00:00.500", "00:01:00")]
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Maximum delay between attempts to reach an expert.</summary>
    /// <remarks>The second attempt comes at once, the third after an eightieth of it.</remarks>
    [TimeRange("00:00:00.100", "00:01:00")]
    public TimeSpan MaxRetryDelay { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>With <c>Actor</c>: how long requests wait for an expert that changes workers.</summary>
    /// <remarks>It counts as ready while it loads there.</remarks>
    [TimeRange("00:00:00", "00:10:00")]
    public TimeSpan MoveGrace { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How long <c>mesh</c> waits for a first model that cannot be reached, before the next one sets its family.</summary>
    [TimeRange("00:00:00", "00:10:00")]
    public TimeSpan TokenizerGrace { get; set; } = TimeSpan.FromSeconds(10);
}
