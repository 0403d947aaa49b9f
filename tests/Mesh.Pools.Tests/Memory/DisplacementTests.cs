using Mesh.Contracts.Experts;

namespace Mesh.Pools.Tests.Memory;

/// <summary>Models that make room for the copy on which a change is checked.</summary>
public sealed class DisplacementTests : IDisposable
{
    private static readonly ExpertId Chat = ExpertId.Parse("chat");
    private readonly ToyMachine _machine = new(150, ("chat", 100), ("copy", 100), ("other", 100));

    public DisplacementTests() => _machine.ResidentOf("copy").IsOnTrial = true;

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void It_comes_back_with_its_keep_alive_when_the_copy_is_freed()
    {
        _machine.Use("chat", keepAlive: TimeSpan.FromMinutes(10));
        _machine.Use("copy");
        using (_machine.Residency.KeepMemoryOf(_machine.ResidentOf("copy"), removes: true))
            Assert.False(_machine.ResidentOf("chat").IsIn);
        _machine.Work();
        Assert.Equal(_machine.Time.GetUtcNow().AddMinutes(10), _machine.Residency.ExpiryOf(Chat));
    }

    [Fact]
    public void It_stays_away_if_somebody_has_stopped_it_meanwhile()
    {
        _machine.Use("chat");
        _machine.Use("copy");
        _machine.Residency.Unload([Chat]);
        _machine.ResidentOf("copy").Dispose();
        Assert.False(_machine.ResidentOf("chat").IsIn);
    }

    [Fact]
    public void It_pushes_out_no_model_that_came_meanwhile()
    {
        foreach (var model in new[] { "chat", "copy", "other" })
            _machine.Use(model);
        _machine.ResidentOf("copy").Dispose();
        _machine.Work();
        Assert.Equal("other", _machine.Loaded);
    }
}
