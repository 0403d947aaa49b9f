using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Experts;

/// <summary>Turns tokens into vectors with an expert's model.</summary>
public interface IEmbedder
{
    /// <summary>For each text the normalised mean of the model's final hidden states over its tokens.</summary>
    /// <param name="texts">Each of 1 to the expert's context length.</param>
    /// <param name="isRaw">The vectors are not normalised.</param>
    /// <exception cref="ApiException">Unavailable: the expert did not do it.</exception>
    Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken);

    /// <summary>For each text, the model's normalised final hidden state at each token.</summary>
    /// <param name="texts">Within the bounds of <see cref="Contracts.Experts.StateCodec"/>.</param>
    /// <exception cref="ApiException">Unavailable: the expert did not do it.</exception>
    Task<float[][][]> StatesAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken);
}
