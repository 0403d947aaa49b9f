using System.CommandLine;
using System.Text.Json;
using Mesh.Contracts.Settings;
using Mesh.Hub.Progress;
using Mesh.Inference.PromptCache;
using Mesh.Joining.Computers;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;

namespace Mesh.Tool.PromptCache;

/// <summary><c>mesh cache</c>. It works on the files, so the mesh may be running or not.</summary>
internal static class CacheVerb
{
    private const string FolderSetting = "Mesh:Inference:PromptCacheFolder";

    public static Command Create(Terminal terminal)
    {
        var (data, json) = (MeshOptions.DataOption(), new Option<bool>("--json") { Description = "Print JSON." });
        var clear = new Verb("clear", "Delete the conversations that this computer has saved.", "mesh cache clear");
        var show = new Verb("cache", "Show the prompt cache on this computer's disk.", "mesh cache") { clear, data, json };
        data.Recursive = true;
        show.Does(terminal, (arguments, _) =>
        {
            Show(FoldersOf(terminal, arguments.GetValue(data)), arguments.GetValue(json), terminal);
            return Task.FromResult(ExitCode.Ok);
        });
        clear.Does(terminal, (arguments, _) =>
        {
            var bytes = FoldersOf(terminal, arguments.GetValue(data)).Sum(folder => new PromptCacheFolder(folder, terminal.Clock).Clear());
            terminal.Print($"Deleted {Sizes.Of(bytes)}.");
            terminal.Say($"A loaded model may keep conversations in RAM until `mesh stop`. Other machines keep their own copies.");
            return Task.FromResult(ExitCode.Ok);
        });
        return show;
    }

    private static void Show(string[] folders, bool isJson, Terminal terminal)
    {
        var models = (
            from folder in folders
            from model in new PromptCacheFolder(folder, terminal.Clock).Sweep()
            orderby model.LastUsed descending
            select new { model = model.Model, files = model.Files, bytes = model.Bytes, last_used = model.LastUsed, folder }).ToArray();
        if (isJson)
        {
            terminal.Print(JsonSerializer.Serialize(new { bytes = models.Sum(one => one.bytes), models }));
            return;
        }
        if (models.Length == 0)
        {
            terminal.Print($"The prompt cache in {folders[0]} is empty.");
            return;
        }
        var rows = models.Select(one => new[]
        {
            one.model, Sizes.Of(one.bytes), $"{one.last_used.ToLocalTime():yyyy-MM-dd HH:mm}", one.folder,
        });
        Columns.Print([["MODEL", "SIZE", "LAST USED", "FOLDER"], .. rows], terminal.Print);
        terminal.Say($"A conversation is deleted {PromptCacheFolder.Lifetime.Days} days after its last use. `mesh cache clear` deletes all now.");
    }

    private static string[] FoldersOf(Terminal terminal, string? given)
    {
        var data = MeshOptions.RunningDataOf(terminal.Variable, given);
        if (given is not null && !Directory.Exists(data))
            throw ToolException.Usage($"The folder {data} does not exist.");
        var setting = ValueOf(FolderSetting);
        string[] named = string.IsNullOrEmpty(setting) ? [] : [Path.GetFullPath(setting)];
        return [.. named.Union([PathSettings.PromptCacheIn(data), PathSettings.PromptCacheIn(new JoinedComputer(data).Folder)])];

        string? ValueOf(string name) => terminal.Variable(name.Replace(":", "__"));
    }
}
