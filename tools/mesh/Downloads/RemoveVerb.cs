using System.CommandLine;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Downloads;

/// <summary><c>mesh models remove</c>: deletes a model, but no file that another version of the repository needs.</summary>
internal static class RemoveVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Model name, URL or preset:NAME." };
        var verb = new Verb("remove", "Delete a downloaded model.", "mesh models remove hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q4_K_M") { name };
        verb.Does(terminal, async (arguments, settings, cancellationToken) =>
        {
            var given = HubAddress.Is(arguments.GetValue(name)!, settings.Endpoint.AbsoluteUri)
                ? HubName.Parse(arguments.GetValue(name)!, settings.Endpoint).ToString()
                : arguments.GetValue(name)!;
            var (cache, freed) = (new ModelCache(settings), new List<long?>());
            foreach (var model in Preset.ModelsOf(given))
            {
                freed.Add(await new UnfinishedDownloads(settings, terminal.Clock).RemoveAsync(model, cancellationToken));
                // The unfinished download of a bare repository must not cost another quantization that is here.
                if (freed[^1] is null || cache.Find(model) is not null)
                    freed.Add(cache.Remove(model));
            }
            if (freed.TrueForAll(size => size is null))
                throw new ToolException(ExitCode.Refused, $"{given} is not on this machine. See `mesh models list`.");
            terminal.Print(freed.Sum() is > 0 and { } bytes
                ? $"Removed {given}: freed {Sizes.Of(bytes)}."
                : $"Removed {given}. No space was freed, because another version uses the same file.");
            return ExitCode.Ok;
        });
        return verb;
    }
}
