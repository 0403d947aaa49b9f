using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;

namespace Mesh.Runner.Experts;

/// <summary>Section <c>Mesh:Worker</c>.</summary>
public sealed class WorkerOptions : IValidatableObject
{
    public const string Section = "Mesh:Worker";

    /// <summary>Display name. Default: <c>Mesh__Instance</c>.</summary>
    /// <remarks>Without that, the machine and the process.</remarks>
    public string? Name { get; set; }

    /// <summary>Bytes for the models of a machine, shared by its workers. 0: three quarters of its memory.</summary>
    [Range(0, long.MaxValue)]
    public long MemoryBudget { get; set; }

    /// <summary>Unloads a model after this idle time, such as <c>5m</c> or <c>300</c>. Default: when another needs the room.</summary>
    public string? KeepAlive { get; set; }

    /// <summary>Maximum duration of an actor's step call.</summary>
    /// <remarks>A step that arrives during a long one waits this long. Dapr cancels actor calls older than 2 s whenever a host comes or goes.</remarks>
    [TimeRange("00:00:00.010", "00:00:01.900")]
    public TimeSpan StepTurn { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long that call waits for the rest of its batch.</summary>
    /// <remarks>Counted from when the first step is done.</remarks>
    [TimeRange("00:00:00", "00:00:01")]
    public TimeSpan StepLinger { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>How long a stream ticket is valid.</summary>
    [TimeRange("00:00:01", "00:10:00")]
    public TimeSpan TicketLifetime { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Time for answers to move to another replica, or to finish, at shutdown. A fleet's worker gets the maximum by default.</summary>
    [TimeRange("00:00:00", "00:05:00")]
    public TimeSpan DrainTimeout { get; set; } = TimeSpan.FromSeconds(8);

    /// <summary>Unloads an expert that has moved to another worker.</summary>
    /// <remarks>That is one that no actor and no stream has asked for this long.</remarks>
    [TimeRange("00:00:10", "1.00:00:00")]
    public TimeSpan OrphanTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Preload other workers' experts for fast failover, except with adapters or a GPU.</summary>
    public bool Standby { get; set; } = true;

    /// <summary>Maximum total size of preloaded models.</summary>
    /// <remarks>Weights that ggml's kernels repack are private memory, so each is a second copy on its machine.</remarks>
    [Range(0, long.MaxValue)]
    public long StandbyBytes { get; set; } = 64L << 20;

    /// <summary>Place experts on this worker. AppHost turns it off for <c>worker-2</c> when experts share a large file.</summary>
    public bool HostsExperts { get; set; } = true;

    /// <summary>Only list, download and inspect models here. Fleets load them, and requests wait for their first worker.</summary>
    public bool OnlyFleets { get; set; }

    /// <summary>Null: none is set, or it is not valid.</summary>
    internal TimeSpan? ParseKeepAlive() => KeepAlive?.Trim() is not { } text ? null
        : text.Contains(':') && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time
        : KeepAliveTime.Parse(text);

    IEnumerable<ValidationResult> IValidatableObject.Validate(ValidationContext validationContext) => string.IsNullOrWhiteSpace(KeepAlive) || ParseKeepAlive() is not null
        ? []
        : [new($"Mesh__Worker__KeepAlive is '{KeepAlive}'; it must be {KeepAliveTime.Rule}.", [nameof(KeepAlive)])];
}
