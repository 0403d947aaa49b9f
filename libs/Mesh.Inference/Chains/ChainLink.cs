using Mesh.Contracts.Experts;

namespace Mesh.Inference.Chains;

/// <summary>A chain's end of the link to one stage, and what it has measured there.</summary>
/// <param name="stream">Leads to a <see cref="StageServer"/>. The chain disposes it.</param>
public sealed class ChainLink(Stream stream, LayerRange layers)
{
    private const float Weight = 1 / 8f;

    /// <inheritdoc cref="ChainStage.ComputeMilliseconds"/>
    public float ComputeMilliseconds { get; private set; }

    /// <inheritdoc cref="ChainStage.LinkMilliseconds"/>
    public float LinkMilliseconds { get; private set; }

    internal Stream Stream => stream;

    internal LayerRange Layers => layers;

    internal Link Link { get; } = new();

    /// <summary>The stage has answered the first message.</summary>
    internal bool IsGreeted { get; set; }

    /// <summary>Heartbeats in a row without a message from the stage.</summary>
    internal int Silence { get; set; }

    /// <param name="there">What the stage says it took of <paramref name="all"/>.</param>
    internal void Learn(TimeSpan all, TimeSpan there)
    {
        var (compute, weight) = ((float)Math.Min(there.TotalMilliseconds, all.TotalMilliseconds), ComputeMilliseconds == 0 ? 1 : Weight);
        LinkMilliseconds += ((float)all.TotalMilliseconds - compute - LinkMilliseconds) * weight;
        ComputeMilliseconds += (compute - ComputeMilliseconds) * weight;
    }
}
