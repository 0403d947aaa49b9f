using System.CommandLine;
using Mesh.Hub;
using Mesh.Hub.Cache;

namespace Mesh.Tool.Verbs.Models;

/// <summary><c>mesh models pull</c>: the paths go to standard output, progress to standard error.</summary>
internal static class PullVerb
{
    public static Command Create(Terminal terminal)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "hf:OWNER/REPO[:QUANT], hf:OWNER/REPO/FILE.gguf, a Hugging Face URL or preset:NAME.",
            Arity = ArgumentArity.OneOrMore,
        };
        var from = new Option<string?>("--from") { Description = "Copy this GGUF file instead of downloading.", HelpName = "file" };
        var verb = new Verb("pull", "Download models and print their paths.", "mesh models pull hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q4_K_M")
        {
            names, from,
        };
        verb.Does(terminal, async (arguments, settings, cancellationToken) =>
        {
            if (arguments.GetValue(from) is { } file)
            {
                var name = arguments.GetValue(names) is [var one] ? one : throw ToolException.Usage("--from requires exactly one name.");
                if (!File.Exists(file))
                    throw ToolException.Usage($"The file '{file}' does not exist.");
                terminal.Print((await ModelCopy.AddAsync(name, file, settings, terminal.Clock, cancellationToken)).Path);
                return ExitCode.Ok;
            }
            var people = terminal.Error.Profile.Out;
            using var fetch = new ModelFetch(settings, people.Writer, people.IsTerminal, terminal.Clock);
            foreach (var name in arguments.GetValue(names)!)
                foreach (var model in await fetch.PullAsync(name, cancellationToken))
                    terminal.Print(model.Path);
            return ExitCode.Ok;
        });
        return verb;
    }
}
