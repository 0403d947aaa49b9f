using Mesh.Contracts.Experts;
using Router.Api.Workers;

namespace Router.Api.Tests;

/// <summary>Families that are there from the start. The first is the default one.</summary>
internal sealed class FakeFamilies(params FakeExperts[] families) : IExpertFamilies
{
    public event Action? Changed
    {
        add { }
        remove { }
    }

    public IReadOnlyList<IExpertFamily> All => families;

    public IExpertFamily? Of(ExpertId expert) => families.LastOrDefault(family => family.Find(expert)?.Model is not null);
}

/// <summary>No worker sends a tokenizer: the router reads the model's own file.</summary>
internal sealed class OwnTokenizerFiles : ITokenizerFiles
{
    public string? Find(ModelCard card) => File.Exists(card.ModelPath) ? card.ModelPath : null;

    public Task FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken) => Task.CompletedTask;
}
