using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Servers;

namespace Mesh.Pools.Tests.Replicas;

public sealed class ServerGroupTests
{
    [Fact]
    public void Models_of_one_name_stay_apart_if_their_sizes_differ()
    {
        var groups = new ReplicaGroups([Row("a", "server:a", 0), Row("b", "server:b", 1000), Row("c", "server:c", 8000), Row("d", "server:d", 1001)], false, new());
        Assert.Equal("aaca", string.Concat("abcd".Select(name => groups.ExpertOf(ExpertId.Parse($"{name}")))));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_untrusted_machine_answers_for_a_name_only_if_that_is_allowed(bool sharesOwn)
    {
        var (untrusted, own) = (Row("kim", "machine:kim", 0), Row("lab", "server:lab", 0));
        Assert.Null(new ReplicaGroups([untrusted], sharesOwn, new()).OfServerName("model"));
        var groups = new ReplicaGroups([untrusted, own], sharesOwn, new());
        Assert.Equal((own.Id.Name, !sharesOwn), (groups.OfServerName("model")!.Value, groups.IsOnlyByName(untrusted.Id.Name)));
    }

    private static Replica Row(string name, string server, long parameters)
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse(name), ModelPath = $"{server}#model" };
        return new(spec) { Card = ServerCards.Of(spec, new("model") { Parameters = parameters }) };
    }
}
