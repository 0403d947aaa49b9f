using System.CommandLine;
using Mesh.Platform.Labs;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate priors</c>: fatigue against load balancing, and exploration noise against what explores already.</summary>
internal static class PriorsVerb
{
    public static Verb Create(Terminal terminal)
    {
        var seeds = new Option<int>("--seeds") { Description = "Runs, 2 to 10.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "Virtual seconds, 10 to 600.", DefaultValueFactory = _ => 30 };
        var command = new Verb("priors", "Compare fatigue and exploration noise with baselines.", "mesh simulate priors --seeds 5") { seeds, seconds };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var (runs, given) = (arguments.GetValue(seeds), arguments.GetValue(seconds));
            if (runs is < 2 or > 10)
                throw ToolException.Usage($"--seeds must be 2 to 10, not {runs}.");
            if (!(given is >= 10 and <= 600))
                throw ToolException.Usage($"--seconds must be 10 to 600, not {given}.");
            Lab.Simulation.Create<ISimulationLab>().ComparePriors(runs, given, new LabReport(terminal), cancellationToken);
            return Task.FromResult(ExitCode.Ok);
        });
        return command;
    }
}
