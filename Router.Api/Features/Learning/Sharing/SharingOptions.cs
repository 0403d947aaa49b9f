using System.ComponentModel.DataAnnotations;

namespace Router.Api.Features.Learning.Sharing;

/// <summary>What the router gives to the other members in phase 3. Section <c>Mesh:Learning:Sharing</c>.</summary>
internal sealed class SharingOptions
{
    public const string Section = "Mesh:Learning:Sharing";

    /// <summary>Whether governance gets this member's sums in a round. A router that gives none still learns from the pool.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>The standard deviation of Gaussian noise on every shared sum; 0 adds none. One thumb moves a sum by at most 1.</summary>
    [Range(0.0, 100.0)]
    public double Noise { get; set; }
}
