using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace Governance.Workflows.Settings;

/// <summary>Of this service alone; section <c>Mesh:Governance:Service</c>. What all nodes share is in <c>Mesh:Governance</c>.</summary>
internal sealed class ServiceOptions
{
    public const string Section = "Mesh:Governance:Service";

    /// <summary>Dapr state store for the ledger and artifacts.</summary>
    [Required]
    public string StateStore { get; set; } = "statestore";

    /// <summary>Dapr pub/sub for reminders and halts.</summary>
    [Required]
    public string PubSub { get; set; } = "pubsub";

    /// <summary>Maximum wait for a commit, then <c>quorum_unavailable</c>.</summary>
    [TimeRange("00:00:00.100", "00:05:00")]
    public TimeSpan CommitTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Timeout of a call to a node.</summary>
    [TimeRange("00:00:00.050", "00:01:00")]
    public TimeSpan NodeTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Timeout of a state store call.</summary>
    [TimeRange("00:00:00.050", "00:01:00")]
    public TimeSpan StoreTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Time until approvers are reminded to vote. A notification comes once, at the latest halfway to the deadline.</summary>
    [TimeRange("00:00:01", "30.00:00:00")]
    public TimeSpan Reminder { get; set; } = TimeSpan.FromHours(4);

    /// <summary>How often a canary is evaluated.</summary>
    [TimeRange("00:00:00.200", "01:00:00")]
    public TimeSpan CanaryPollInterval { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Test requests sent during a canary, so that an idle mesh can evaluate it.</summary>
    [Range(0, 1000)]
    public int Probes { get; set; }

    /// <summary>File with the API key for calling routers.</summary>
    public string ApiKeyFile { get; set; } = "";

    /// <summary>Time between training rounds in phase 3. 0: manual.</summary>
    /// <remarks>A round needs two members or more.</remarks>
    [TimeRange("00:00:00", "30.00:00:00")]
    public TimeSpan RoundInterval { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Time until a stalled workflow is woken, then restarted.</summary>
    [TimeRange("00:00:01", "01:00:00")]
    public TimeSpan StuckAfter { get; set; } = TimeSpan.FromSeconds(15);
}
