using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;

namespace Mesh.Governance.Tests.Operations;

public sealed class NamedModelChangeTests
{
    private static readonly NamedModel Pirate = new("pirate", ExpertId.Parse("code"), 1) { System = "Say arr.", Parameters = [new("top_k", "3")] };

    [Fact]
    public void A_model_takes_the_vote_of_an_expert_and_leaves_nothing_behind()
    {
        var created = Change.Of(new CreateModel(Pirate), People.Configuration).After;
        var stored = JsonSerializer.Deserialize(JsonSerializer.Serialize(created, GovernanceJson.Default.MeshConfiguration), GovernanceJson.Default.MeshConfiguration);
        var replaced = Change.Of(new CreateModel(Pirate with { Name = "Pirate", System = "Ahoy." }), stored!).After;

        Assert.Equal(created, stored);
        Assert.Equal("Ahoy.", Assert.Single(replaced.Routing.Experts.Named!).System);
        Assert.Null(Change.Of(new RemoveModel("PIRATE:latest"), replaced).After.Routing.Experts.Named);
        Assert.Equal(TierTable.Of(new RemoveExpert(Pirate.Expert)), TierTable.Of(new CreateModel(Pirate)));
    }

    [Fact]
    public void A_model_that_no_router_could_use_is_refused()
    {
        Operation[] wrong =
        [
            new RemoveModel("nobody"), new CreateModel(Pirate with { Name = "mesh" }), new CreateModel(Pirate with { Created = long.MaxValue }),
            new CreateModel(Pirate with { Parameters = [new("stop", "\"open")] }), new CreateModel(Pirate with { Messages = [null!] }),
            new CreateModel(Pirate with { Parameters = [new("stop", "\"\\ud800\"")] }),
            new CreateModel(Pirate with { Adapters = [new("/models/unpinned.gguf")] }),
        ];
        Assert.All(wrong, operation => Assert.Throws<ActRefusedException>(() => Change.Of(operation, People.Configuration)));
    }
}
