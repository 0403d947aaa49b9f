using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;
using Mesh.Learning;

namespace Mesh.Features.Learning.Settings;

/// <summary>How the router learns from feedback. Section <c>Mesh:Learning</c>.</summary>
public sealed class LearningOptions
{
    public const string Section = "Mesh:Learning";

    /// <summary><c>Regression</c>, <c>Memories</c>, <c>Swarm</c>, <c>SwarmMemories</c> or <c>Off</c>. A vote overrides it.</summary>
    [EnumDataType(typeof(LearningMethod))]
    public LearningMethod Method { get; set; } = LearningMethod.Regression;

    /// <summary>Routers with the same name and database share ratings, and are one member in phase 3.</summary>
    [Required, RegularExpression("^[a-z0-9][a-z0-9-]{0,62}$", ErrorMessage = "Member must be 1 to 63 of a-z, 0-9 and '-'.")]
    public string Member { get; set; } = "local";

    /// <summary>How long an answer can be rated.</summary>
    /// <remarks>Its routing decision, about 2 KB, stays in the database for that time.</remarks>
    [TimeRange("00:01:00", "90.00:00:00")]
    public TimeSpan FeedbackWindow { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Maximum routing decisions stored, 2 KB each. Further answers can be rated only briefly, at the same router.</summary>
    [Range(0, 10_000_000)]
    public int DecisionsPerHour { get; set; } = 10_000;

    /// <summary>How often other routers' ratings are polled.</summary>
    [TimeRange("00:00:00.100", "01:00:00")]
    public TimeSpan RefreshInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum wait for the swarm or memories.</summary>
    /// <remarks>After that, the gate decides alone.</remarks>
    [TimeRange("00:00:00.001", "00:01:00")]
    public TimeSpan AdviceTimeout { get; set; } = TimeSpan.FromMilliseconds(500);
}
