using Mesh.Contracts.Experts;

namespace Mesh.Runner;

/// <summary>The runner of this process, or that of a joined machine as its gateway reaches it. Safe for concurrent use.</summary>
public interface IModelRunner
{
    /// <summary>The work goes on in the background.</summary>
    /// <returns>The status after a moment, in which most changes are done.</returns>
    Task<ExpertStatus> WantAsync(Wanted wanted, ExpertSpec spec);

    /// <inheritdoc cref="Experts.HostedExpert.EmbedAsync"/>
    Task<byte[]> EmbedAsync(ExpertSpec spec, byte[] texts);

    /// <inheritdoc cref="Experts.ModelIdentities.OfAsync"/>
    Task<string> IdentifyAsync(ExpertSpec spec);

    /// <summary>Its <see cref="ModelCard.Digest"/>; empty until it is inspected.</summary>
    Task<string> DigestAsync(ExpertSpec spec);

    /// <inheritdoc cref="Experts.TokenizerSender.ReadAsync"/>
    Task<byte[]> TokenizerAsync(ExpertSpec spec, int offset);
}
