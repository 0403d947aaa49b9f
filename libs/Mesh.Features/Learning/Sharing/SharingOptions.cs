using System.ComponentModel.DataAnnotations;

namespace Mesh.Features.Learning.Sharing;

/// <summary>What the router gives to the other members in phase 3. Section <c>Mesh:Learning:Sharing</c>.</summary>
public sealed class SharingOptions
{
    public const string Section = "Mesh:Learning:Sharing";

    /// <summary>Contribute to training rounds. The router uses the shared model either way.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>Standard deviation of Gaussian noise on each shared sum. One rating moves a sum by at most 1.</summary>
    [Range(0.0, 100.0)]
    public double Noise { get; set; }
}
