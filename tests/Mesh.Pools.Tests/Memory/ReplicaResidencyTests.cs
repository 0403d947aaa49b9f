using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Tests.Memory;

public sealed class ReplicaResidencyTests : IDisposable
{
    private static readonly ExpertId A = ExpertId.Parse("a"), B = ExpertId.Parse("b");
    private readonly ToyMachine _machine = new(250, ("a", 100), ("b", 100));

    public ReplicaResidencyTests() => _machine.Add("a.2", 100, replicaOf: A);

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void A_further_replica_is_loaded_and_unloaded_with_its_expert()
    {
        _machine.Use("a");
        Assert.Equal("a a.2", _machine.Loaded);

        _machine.Residency.Unload([A]);
        _machine.Work();
        Assert.Equal("", _machine.Loaded);

        _machine.Use("a", keepAlive: TimeSpan.Zero);
        Assert.Equal("", _machine.Loaded);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a a.2")]
    public void A_further_replica_never_evicts_another_expert(string asked)
    {
        foreach (var names in new[] { "b", "a", asked })
            _machine.Use(names);

        Assert.Equal("a b", _machine.Loaded);
        Assert.Equal(Obstacle.NoMemory, _machine.ResidentOf("a.2").Obstacle);
    }

    [Fact]
    public void A_further_replica_makes_room_for_a_request_that_has_no_other()
    {
        foreach (var names in new[] { "b", "a", "a.2" })
            _machine.Use(names);

        Assert.Contains("a.2", _machine.Loaded);
    }

    [Fact]
    public void A_further_replica_is_the_first_to_make_room_even_for_a_preload()
    {
        _machine.Use("a");
        _machine.Use("a.2");

        _machine.Residency.Preload(B, evicts: false);
        _machine.Work();

        Assert.Equal("a b", _machine.Loaded);
    }

    [Fact]
    public void A_replica_is_loaded_only_while_it_has_a_worker_of_its_own()
    {
        _machine.Use("a");

        SetSurplus(true);
        _machine.Use("a a.2");
        Assert.Equal("a", _machine.Loaded);
        Assert.Equal(Obstacle.NoWorker, _machine.ResidentOf("a.2").Obstacle);

        SetSurplus(false);
        Assert.Equal("a a.2", _machine.Loaded);
    }

    private void SetSurplus(bool isSurplus)
    {
        _machine.ResidentOf("a.2").IsSurplus = isSurplus;
        _machine.Report("a.2", same => same);
        _machine.Work();
    }
}
