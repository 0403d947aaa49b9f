using Mesh.Experiments.Phases;
using Mesh.Inference.Windows;
using Microsoft.Extensions.Configuration;

namespace Mesh.Experiments.Windows;

public sealed class WindowLab : IWindowLab
{
    public BatchWindow WindowOf(WindowPolicy policy, int seats, TimeSpan gathering, IPhaseBoundary? phase) =>
        new PolicyWindow(TimeProvider.System, seats, policy, gathering, phase);

    public IPhases StartPhases(IConfiguration configuration) =>
        new PhaseLoop(new(configuration.GetSection("Mesh:Phases").Get<PhaseOptions>() ?? new(), TimeProvider.System));
}
