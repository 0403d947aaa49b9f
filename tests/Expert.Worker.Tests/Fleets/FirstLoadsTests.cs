using Expert.Worker.Fleets;
using Mesh.Contracts.Experts;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Fleets;

public sealed class FirstLoadsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FirstLoads _loads;
    private TimeSpan _connected;

    public FirstLoadsTests() => _loads = new(null!, new(), _time);

    [Fact]
    public void A_new_worker_is_ready_once_its_first_models_are_loaded_and_stays_so()
    {
        Assert.All((string[])["", "Loading Loading", "Loading Unloaded", "Unloaded Unloaded", "Loading* Unloaded", "Ready* Unloaded"],
            states => Assert.Contains("reading its models", Probe(states)));
        Assert.Null(Probe("Ready* Unloaded"));
        Assert.Null(Probe("Ready* Loading*"));
    }

    [Theory]
    [InlineData("", true), InlineData("Unloaded Unloaded", true), InlineData("Refused Unloaded", true), InlineData("Refused* Ready*", true)]
    [InlineData("Refused* Unloaded", false), InlineData("Refused Refused", false)]
    public void Only_a_worker_that_cannot_take_over_stays_unready(string states, bool isReady)
    {
        Assert.NotNull(Probe(states));
        Assert.Equal(isReady, Probe(states) is null);
    }

    /// <summary>Two seconds after the last one.</summary>
    /// <param name="states">A star marks a model that a router has asked for.</param>
    private string? Probe(string states)
    {
        _time.Advance(TimeSpan.FromSeconds(2));
        var models = states.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(state => (Enum.Parse<ExpertState>(state.TrimEnd('*')), state.EndsWith('*')));
        return _loads.FindObstacle([.. models], _connected += TimeSpan.FromSeconds(2));
    }
}
