using Mesh.Contracts.Experts;
using Mesh.Workers;

namespace Router.Api.Tests.Workers;

/// <summary>No worker sends a tokenizer: the router reads the model's own file.</summary>
internal sealed class OwnTokenizerFiles : ITokenizerFiles
{
    public string? Find(ModelCard card) => File.Exists(card.ModelPath) ? card.ModelPath : null;

    public Task FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken) => Task.CompletedTask;
}
