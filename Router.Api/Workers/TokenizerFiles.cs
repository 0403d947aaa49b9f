using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

/// <summary>The models' own files, where the router can read them.</summary>
internal sealed class TokenizerFiles : ITokenizerFiles
{
    public string? Find(ModelCard card) => MachineModel.MachineOf(card.ModelPath) is null && File.Exists(card.ModelPath) ? card.ModelPath : null;

    public Task FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken) => Task.CompletedTask;
}
