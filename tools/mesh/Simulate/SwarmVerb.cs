using System.CommandLine;
using Mesh.Platform.Labs;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate swarm</c>: what a swarm costs as it grows, as figures and as a picture.</summary>
internal static class SwarmVerb
{
    private static readonly int[] Sizes = [10, 100, 1_000, 10_000, 100_000];

    public static Verb Create(Terminal terminal)
    {
        var agents = new Option<int>("--learners", "--agents") { Description = "Largest swarm: a power of ten.", DefaultValueFactory = _ => Sizes[^1] };
        var questions = new Option<int>("--questions") { Description = "Questions per size, 1 to 100.", DefaultValueFactory = _ => 64 };
        var life = new Option<int>("--life") { Description = "Questions for the growing swarm.", DefaultValueFactory = _ => 6000 };
        var svg = new Option<string?>("--svg") { Description = "Draw charts to this file." };
        var command = new Verb("swarm", "Measure a swarm's cost and growth.", "mesh simulate swarm --svg growth.svg")
            { agents, questions, life, svg };
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var (most, asked, lived, file) = (arguments.GetValue(agents), arguments.GetValue(questions), arguments.GetValue(life), arguments.GetValue(svg));
            if (!Sizes.Contains(most))
                throw ToolException.Usage($"--learners must be one of {string.Join(", ", Sizes)}, not {most}.");
            if (asked is < 1 or > 100)
                throw ToolException.Usage($"--questions must be 1 to 100, not {asked}.");
            if (lived is < 1 or > 100_000)
                throw ToolException.Usage($"--life must be 1 to 100000, not {lived}.");
            if (file is not null && (file.Length == 0 || Directory.Exists(file) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file)))))
                throw ToolException.Usage($"--svg must name a file in a folder that exists, not '{file}'.");
            await Lab.Simulation.Create<ISimulationLab>()
                .MeasureSwarmAsync([.. Sizes.Where(size => size <= most)], asked, lived, file, new LabReport(terminal), cancellationToken);
            return ExitCode.Ok;
        });
        return command;
    }
}
