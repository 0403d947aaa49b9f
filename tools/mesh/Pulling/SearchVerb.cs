using System.CommandLine;
using Mesh.Hub;
using Mesh.Inference.Native;
using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary><c>mesh search</c>: it measures the machines that <c>mesh pull</c> would add the model to.</summary>
internal static class SearchVerb
{
    public static Command Create(Terminal terminal)
    {
        var words = new Argument<string[]>("words") { Description = "Parts of a model's name.", Arity = ArgumentArity.OneOrMore };
        var verb = new Verb("search", "Find GGUF models on Hugging Face that fit your machines.", "mesh search qwen coder") { words };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, token) => HubErrors.ReportAsync(async () =>
        {
            var asked = string.Join(' ', arguments.GetValue(words)!);
            using var models = await new MeshAccess(mesh, arguments, terminal).FindAsync(token);
            var found = models is { MachineFolder: null, Router: var router }
                ? await router.GetAsync($"mesh/search?words={Uri.EscapeDataString(asked)}", AnswerJson.Default.FoundModelArray, token)
                : await new ModelSearch(Architectures.Known, [await Suggestions.ThisMachineAsync(terminal, token)], [])
                    .FindAsync(asked, HubSettings.From(terminal.Variable), terminal.Clock, token);
            foreach (var line in found.SelectMany(model => model.About.Select(about => $"  {about}").Prepend(model.Name)))
                terminal.Print(Plain.Of(line));
            terminal.Say($"{(found.Length > 0 ? "To add one: mesh pull NAME" : "No GGUF model has these words in its name.")}");
            return ExitCode.Ok;
        }));
        return verb;
    }
}
