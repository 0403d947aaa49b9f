using System.CommandLine;
using Mesh.Hub.Cache;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Downloads;

/// <summary><c>mesh models list</c>: names as they are typed in <c>Mesh__Models</c>.</summary>
internal static class ListVerb
{
    public static Command Create(Terminal terminal)
    {
        var presets = new Option<bool>("--presets") { Description = "List presets instead." };
        var verb = new Verb("list", "List downloaded models.", "mesh models list") { presets };
        verb.Does(terminal, (arguments, settings, _) =>
        {
            if (arguments.GetValue(presets))
                foreach (var preset in Preset.All)
                    terminal.Print(string.Join(Environment.NewLine + "  ", [preset.ToString(), .. preset.Models, .. CatalogueOf(preset)]));
            else
                Print(terminal, new ModelCache(settings).List(), new UnfinishedDownloads(settings, terminal.Clock).List());
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }

    private static string[] CatalogueOf(Preset preset) => preset.HasBranches ? [$"catalogue: {Preset.Expand(ModelName.Preset + preset.Name, Installation.Models)}"] : [];

    private static void Print(Terminal terminal, IReadOnlyList<CachedModel> models, IReadOnlyList<UnfinishedDownload> unfinished)
    {
        if (models.Count + unfinished.Count == 0)
            terminal.Say($"No models have been downloaded. `mesh models pull hf:OWNER/REPO` downloads one.");
        var width = models.Select(m => m.Name.Length).Concat(unfinished.Select(part => part.Name.Length)).DefaultIfEmpty().Max();
        foreach (var model in models)
            terminal.Print(Plain.Of($"{model.Name.PadRight(width)}  {Sizes.Of(model.Bytes),7}  {model.Path}"));
        foreach (var part in unfinished)
        {
            var total = part.TotalBytes is { } bytes ? $" of {Sizes.Of(bytes)}" : "";
            terminal.Print(Plain.Of($"{part.Name.PadRight(width)}  {Sizes.Of(part.Bytes),7}  unfinished download{total}"));
        }
    }
}
