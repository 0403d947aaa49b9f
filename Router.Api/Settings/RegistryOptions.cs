using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace Router.Api.Settings;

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

    /// <summary>GGUF files, folders, catalogue files and names of models to download, separated by ';'. Empty: only experts registered at run time.</summary>
    public string Models { get; set; } = "";

    /// <summary>How tokens travel between router and workers: <c>Direct</c>, or <c>Actor</c> through the sidecars.</summary>
    public TransportKind Transport { get; set; } = TransportKind.Direct;

    /// <summary>
    /// Every worker runs on a machine of one's own, as under AppHost: what its experts say of themselves is taken as it is. Else it counts as far as other experts bear it out.
    /// </summary>
    public bool OwnWorkers { get; set; }

    /// <summary>A GGUF file whose tokenizer is the mesh's; by default that of the first expert in the catalogue that becomes ready.</summary>
    public string? Tokenizer { get; set; }

    /// <summary>Name of the Dapr state store that keeps the experts registered at run time.</summary>
    [Required]
    public string StateStore { get; set; } = "statestore";

    /// <summary>How often an expert in use is asked how it is; idle experts take turns. A broken stream is noticed at once.</summary>
    [TimeRange("00:00:00.050", "00:01:00")]
    public TimeSpan WatchInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long one call of an actor may take; a call to an expert without a host can block in the sidecar.</summary>
    [TimeRange("00:00:00.500", "00:01:00")]
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Longest pause between two attempts to reach an expert. The second attempt comes at once, the third after an eightieth of it.</summary>
    [TimeRange("00:00:00.100", "00:01:00")]
    public TimeSpan MaxRetryDelay { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Over actor calls: how long an expert that moves to another worker counts as ready while it loads there. Requests that name it wait meanwhile.</summary>
    [TimeRange("00:00:00", "00:10:00")]
    public TimeSpan MoveGrace { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How long experts that are ready wait for one before them in the catalogue to become ready and set the tokenizer.</summary>
    [TimeRange("00:00:00", "00:10:00")]
    public TimeSpan TokenizerGrace { get; set; } = TimeSpan.FromSeconds(10);
}
