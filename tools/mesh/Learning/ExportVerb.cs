using System.CommandLine;
using Mesh.Tool.Client;

namespace Mesh.Tool.Learning;

/// <summary><c>mesh learn export</c>: feedback as the mesh learns from it.</summary>
internal static class ExportVerb
{
    public static Command Create(Terminal terminal)
    {
        var output = new Option<string?>("--out") { Description = "Output file. Default: stdout.", HelpName = "file" };
        var texts = new Option<bool>("--texts") { Description = "Export prompts, answers and comments instead." };
        var command = new Verb("export", "Export your training examples as JSONL.",
            "mesh learn export --out mine.jsonl\nmesh learn export --all --since 7d") { output, texts };
        var feedback = new FeedbackOptions(command, terminal);
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var choice = feedback.Read(arguments);
            using var client = new LearningClient(mesh, arguments);
            var lines = await (arguments.GetValue(texts) ? client.ExportTextsAsync(choice, cancellationToken) : client.ExportAsync(choice, cancellationToken));
            var file = arguments.GetValue(output);
            if (file is null)
                Array.ForEach(lines, terminal.Print);
            else
                await WriteAsync(file, lines, cancellationToken);
            terminal.Say($"Exported {choice.Words}{(file is null ? "" : $" to {file}")}: {LearningView.Count(lines.Length, "rating")}.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task WriteAsync(string file, string[] lines, CancellationToken cancellationToken)
    {
        try
        {
            await File.WriteAllTextAsync(file, string.Concat(lines.Select(line => line + "\n")), cancellationToken);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw ToolException.Usage($"'{file}' cannot be written: {fault.Message}");
        }
    }
}
