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
        var name = new Argument<string>("name") { Description = "As `mesh models list` shows it, its address, or preset:NAME." };
        var verb = new Verb("remove", "Deletes a model of the hub from this machine.", "mesh models remove hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q4_K_M") { name };
        verb.Does(terminal, (arguments, settings, _) =>
        {
            var given = HubAddress.Is(arguments.GetValue(name)!, settings.Endpoint.AbsoluteUri)
                ? HubName.Parse(arguments.GetValue(name)!, settings.Endpoint).ToString()
                : arguments.GetValue(name)!;
            var freed = Preset.ModelsOf(given).Select(new ModelCache(settings).Remove).OfType<long>().ToArray();
            if (freed.Length == 0)
                throw new ToolException(ExitCode.Refused, $"{given} is not on this machine. `mesh models list` shows what is.");
            terminal.Print(freed.Sum() is > 0 and var bytes
                ? $"Removed {given}: {Sizes.Of(bytes)} are free now."
                : $"Removed {given}. Another version of it needs the same file: nothing is free now.");
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }
}
