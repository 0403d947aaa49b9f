using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;

namespace Mesh.Pools.Tests.Memory;

public sealed class LoadCauseTests : IDisposable
{
    private static readonly ExpertId A = ExpertId.Parse("a"), B = ExpertId.Parse("b");
    private readonly ToyMachine _machine = new(150, ("a", 100), ("b", 100));

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void A_copy_for_the_checks_is_not_blamed_for_an_eviction()
    {
        _machine.Residency.Of(new(B)).IsOnTrial = true;
        foreach (var model in new[] { "a", "b", "a" })
            _machine.Use(model);
        Assert.NotEqual(LoadReason.Evicted, _machine.Residency.LoadOf(A).Cause.Reason);
    }

    [Fact]
    public void A_busy_model_is_evicted_by_the_one_that_waited_and_a_stop_by_hand_forgets_that()
    {
        var busy = _machine.Ask("a");
        _machine.Work();
        using (_machine.Ask("b"))
        {
            busy.Dispose();
            _machine.Work();
        }
        _machine.Use("a");
        Assert.Equal(new(LoadReason.Evicted, B), _machine.Residency.LoadOf(A).Cause);
        _machine.Residency.Unload([A]);
        _machine.Work();
        _machine.Use("a", keepAlive: TimeSpan.FromMinutes(1));
        Assert.Equal(new(LoadReason.First), _machine.Residency.LoadOf(A).Cause);
        _machine.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(new(LoadReason.Expired), _machine.Residency.LoadOf(A).Cause);
    }

    [Fact]
    public void Room_on_the_GPU_is_an_eviction_too()
    {
        using var machine = new ToyMachine(10_000);
        foreach (var name in (string[])["a", "b"])
        {
            machine.Add(name, 100,
                change: one => one with { Model = one.Model! with { GpuBytes = 100 }, Memory = one.Memory! with { GpuBytes = 150 } });
            machine.Use(name);
        }
        Assert.Equal(new(LoadReason.Evicted, B), machine.Residency.LoadOf(A).Cause);
    }
}
