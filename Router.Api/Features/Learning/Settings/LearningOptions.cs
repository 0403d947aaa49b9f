using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;
using Mesh.Learning;

namespace Router.Api.Features.Learning.Settings;

/// <summary>How the router learns from feedback. Section <c>Mesh:Learning</c>.</summary>
internal sealed class LearningOptions
{
    public const string Section = "Mesh:Learning";

    /// <summary><c>Regression</c>, <c>Memories</c>, <c>Swarm</c>, <c>SwarmMemories</c> or <c>Off</c>, unless people have voted for one.</summary>
    [EnumDataType(typeof(LearningMethod))]
    public LearningMethod Method { get; set; } = LearningMethod.Regression;

    /// <summary>Routers with the same name and the same state store learn from the same feedback, and are one member in phase 3.</summary>
    [Required, RegularExpression("^[a-z0-9][a-z0-9-]{0,62}$", ErrorMessage = "Member must be 1 to 63 of a-z, 0-9 and '-'.")]
    public string Member { get; set; } = "local";

    /// <summary>How long an answer can be rated. Its decision, about 2 KB, stays in the state store for that time.</summary>
    [TimeRange("00:01:00", "90.00:00:00")]
    public TimeSpan FeedbackWindow { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Most decisions that a router stores in an hour. Feedback on further answers counts only at that router, and not for long.</summary>
    [Range(0, 10_000_000)]
    public int DecisionsPerHour { get; set; } = 10_000;

    /// <summary>How often the router looks for feedback that other routers took.</summary>
    [TimeRange("00:00:00.100", "01:00:00")]
    public TimeSpan RefreshInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long an answer waits for the swarm or the memories. Then the gate decides alone.</summary>
    [TimeRange("00:00:00.001", "00:01:00")]
    public TimeSpan AdviceTimeout { get; set; } = TimeSpan.FromMilliseconds(500);
}
