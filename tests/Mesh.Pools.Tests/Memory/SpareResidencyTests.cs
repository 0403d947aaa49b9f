using Mesh.Contracts.Experts;

namespace Mesh.Pools.Tests.Memory;

public sealed class SpareResidencyTests : IDisposable
{
    private readonly ToyMachine _machine = new(25_000, ("a", 10_000), ("b", 10_000), ("c", 10_000));

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Spare_work_loads_only_into_free_memory_and_its_model_is_the_first_to_go()
    {
        _machine.Use("a");
        Assert.True(TryUse("b"));
        Assert.False(TryUse("c"));
        Assert.False(TryUse("b", tokens: 5000));
        Assert.Equal("a b", _machine.Loaded);

        _machine.Use("c");
        Assert.Equal("a c", _machine.Loaded);
    }

    [Fact]
    public void Spare_work_changes_neither_the_keep_alive_nor_the_age_of_a_model()
    {
        _machine.Use("a", keepAlive: TimeSpan.FromMinutes(1));
        _machine.Use("b");
        var expiry = _machine.Residency.ExpiryOf(ExpertId.Parse("a"));

        Assert.True(TryUse("a"));

        Assert.Equal(expiry, _machine.Residency.ExpiryOf(ExpertId.Parse("a")));
        _machine.Use("c");
        Assert.Equal("b c", _machine.Loaded);
    }

    private bool TryUse(string name, long tokens = 1)
    {
        using var hold = _machine.Residency.Hold([ExpertId.Parse(name)], new(tokens, false) { SpareOnly = true }, null);
        _machine.Work();
        return hold.IsGranted;
    }
}
