using Mesh.Inference.Windows;

namespace Mesh.Experiments.Phases;

/// <summary>A decode lane as a member of the phases.</summary>
internal sealed class LanePhase(PhaseField phases, string name, CycleCounter cycles) : IPhase
{
    private readonly PhaseBoundary _boundary = new(phases, name);

    public PhaseNow? Now => phases.Current.At(name, phases.Clock);

    public void OnBegun() => cycles.OnBegun();

    public long NextAfter(long timestamp) => _boundary.NextAfter(timestamp);

    public void Dispose() => phases.Leave(name, cycles);
}
