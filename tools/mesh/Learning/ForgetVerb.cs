using System.CommandLine;
using Mesh.Tool.Client;

namespace Mesh.Tool.Learning;

/// <summary><c>mesh learn forget</c>: removes feedback, and what was learned from it.</summary>
internal static class ForgetVerb
{
    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var command = new Verb("forget", "Permanently delete ratings and what was learned from them.",
            "mesh learn forget --since 2h\nmesh learn forget --person sam --yes") { yes };
        var feedback = new FeedbackOptions(command, terminal);
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var choice = feedback.Read(arguments);
            using var client = new LearningClient(mesh, arguments);
            if (!arguments.GetValue(yes))
            {
                // It asks also where there are none: the router's file may hold texts that nothing was learned from.
                var ratings = (await client.ExportAsync(choice, cancellationToken)).Length;
                terminal.Say($"This removes {choice.Words}: {LearningView.Count(ratings, "rating")}, what was learned, and the texts that this router kept. It cannot be undone.");
                if (!mesh.IsInteractive(arguments))
                    throw ToolException.Usage("Cannot ask for confirmation here. Use --yes.");
                if (!await terminal.ConfirmAsync("Forget it?", cancellationToken))
                    throw new ToolException(ExitCode.Refused, "Nothing was changed.");
            }
            var (forgotten, json) = await client.ForgetAsync(choice, cancellationToken);
            terminal.Print(mesh.IsJson(arguments) ? json
                : $"Forgotten: {LearningView.Count(forgotten.Lessons, "rating")}, and {LearningView.Count(forgotten.Lines, "line")} of the stored feedback.");
            return ExitCode.Ok;
        });
        return command;
    }
}
