using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Tests.Experts;

public sealed class FleetWorkerTests
{
    [Fact]
    public void Long_names_that_begin_alike_get_different_replicas_on_one_worker()
    {
        var worker = new FleetWorker("gpu", FleetWorker.NewTag());

        ExpertId[] replicas = [.. "ab".Select(last => worker.ReplicaOf(ExpertId.Parse(new string('x', 63) + last)))];

        Assert.NotEqual(replicas[0], replicas[1]);
        Assert.All(replicas, replica => Assert.Equal(worker.Tag, FleetWorker.TagIn(replica)));
    }

    [Theory, InlineData("gpu:0123abcd", true), InlineData("laptop", false), InlineData("gpu:0123ABCD", false), InlineData("gpu:", false)]
    public void Only_a_fleet_and_a_tag_name_a_worker(string name, bool isWorker) => Assert.Equal(isWorker ? name : null, FleetWorker.Parse(name)?.Name);
}
