using Mesh.Contracts.Experts;

namespace Mesh.Workers;

/// <summary>The files that the router loads tokenizers and chat templates from. Safe for concurrent use.</summary>
public interface ITokenizerFiles
{
    /// <summary>A file that is here and safe to load; null where there is none yet.</summary>
    string? Find(ModelCard card);

    /// <summary>Has the expert's worker send the file, unless it is here.</summary>
    /// <param name="isProven">A worker of this mesh has loaded this vocabulary, so llama.cpp will not end the process for it.</param>
    /// <exception cref="ExpertUnreachableException">The worker did not send it.</exception>
    /// <exception cref="InvalidDataException">It is not the file that the card names, or it cannot be used.</exception>
    Task FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken);
}
