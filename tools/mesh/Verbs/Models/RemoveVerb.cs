using System.CommandLine;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Verbs.Models;

/// <summary><c>mesh models remove</c>: deletes a model, but no file that another version of the repository needs.</summary>
internal static class RemoveVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Model name, URL or preset:NAME." };
        var verb = new Verb("remove", "Delete a downloaded model.", "mesh models remove hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q4_K_M") { name };
        verb.Does(terminal, (arguments, settings, _) =>
        {
            var given = HubAddress.Is(arguments.GetValue(name)!, settings.Endpoint.AbsoluteUri)
                ? HubName.Parse(arguments.GetValue(name)!, settings.Endpoint).ToString()
                : arguments.GetValue(name)!;
            var freed = Preset.ModelsOf(given).Select(new ModelCache(settings).Remove).OfType<long>().ToArray();
            if (freed.Length == 0)
                throw new ToolException(ExitCode.Refused, $"{given} is not on this machine. See `mesh models list`.");
            terminal.Print(freed.Sum() is > 0 and var bytes
                ? $"Removed {given}: freed {Sizes.Of(bytes)}."
                : $"Removed {given}. No space was freed, because another version uses the same file.");
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }
}
