using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;

namespace Mesh.Pools.Tests.Experts;

public sealed class ExpertLayersTests
{
    private static readonly ExpertSpec Code = Spec("code") with { Replicas = 3, Aliases = ["coder"] };

    [Fact]
    public void Further_replicas_follow_their_expert_and_go_with_it()
    {
        var layers = new ExpertLayers { Catalogue = new([Code, Spec("unix")], []) };

        Assert.Equal("code code.2 code.3 unix", Names(layers));
        Assert.Equal((Code.Id, 1, 0), (layers.Wanted[1].ReplicaOf, layers.Wanted[1].Replicas, layers.Wanted[1].Aliases.Count));
        Assert.Equal("code unix unix.2", Names(layers with { Governed = new([], []) { Replicas = new Dictionary<ExpertId, int> { [Code.Id] = 1, [Spec("unix").Id] = 2 } } }));
        Assert.Equal("unix", Names(layers with { Governed = new([], [Code.Id]) }));
        Assert.Equal("unix", Names(layers with { Stored = layers.Stored.Without(Code.Id) }));
    }

    [Fact]
    public void A_replica_takes_no_name_of_the_mesh_s_own_and_gives_none_up_to_a_joined_machine()
    {
        var joined = new GovernedExperts([], []) { Joined = [new(Spec("code.5"), false)] };
        var layers = new ExpertLayers { Catalogue = new([Code, Spec("code.2") with { Aliases = ["CODE.3"] }], [new("code.4", [Code.Id])]), Governed = joined };

        Assert.Equal("code code.5 code.6 code.2", Names(layers));
        Assert.Equal(Code.Id, layers.Wanted[1].ReplicaOf);
    }

    [Fact]
    public void Long_names_are_cut_and_stay_apart()
    {
        var stem = new string('a', 61);
        var layers = new ExpertLayers { Governed = new([Spec(stem + ".xy") with { Replicas = 2 }, Spec(stem + ".xz") with { Replicas = 2 }], []) };

        Assert.Equal($"{stem}.xy {stem}.2 {stem}.xz {stem}.3", Names(layers));
    }

    private static string Names(ExpertLayers layers) => string.Join(' ', layers.Wanted.Select(spec => spec.Id));

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"/{name}.gguf" };
}
