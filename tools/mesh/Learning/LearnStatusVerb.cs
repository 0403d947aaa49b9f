using System.CommandLine;
using Mesh.Tool.Client;

namespace Mesh.Tool.Learning;

/// <summary><c>mesh learn status</c>: what feedback has changed.</summary>
internal static class LearnStatusVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("status", "Show what ratings have changed.", "mesh learn status");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = new LearningClient(mesh, arguments);
            var (status, json) = await client.StatusAsync(cancellationToken);
            if (mesh.IsJson(arguments))
            {
                terminal.Print(json);
                return ExitCode.Ok;
            }
            terminal.Out.Write(LearningView.Of(status));
            if (status.Lessons == 0)
                terminal.Say($"No feedback yet. Rate an answer in the console, or with POST /mesh/feedback.");
            return ExitCode.Ok;
        });
        return command;
    }
}
