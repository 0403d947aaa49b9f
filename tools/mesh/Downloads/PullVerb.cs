using System.CommandLine;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Presets;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Downloads;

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
        var verb = new Verb("pull", "Download or update models, and print their paths.", "mesh models pull hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q4_K_M")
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
            foreach (var name in arguments.GetValue(names)!)
                foreach (var model in await PullAsync(name, settings, terminal, cancellationToken))
                    terminal.Print(model.Path);
            return ExitCode.Ok;
        });
        return verb;
    }

    /// <summary>A running mesh updates its own models. It then answers with the new version, and no vote is bypassed.</summary>
    private static async Task<IReadOnlyList<CachedModel>> PullAsync(
        string entry, HubSettings settings, Terminal terminal, CancellationToken cancellationToken)
    {
        var (people, cache) = (terminal.Error.Profile.Out, new ModelCache(settings));
        var files = Preset.ModelsOf(entry, settings.Endpoint).Select(name => cache.FindClosest(name)?.Path).OfType<string>().ToArray();
        using var mesh = files.Length > 0 ? OpenRunningMesh(terminal) : null;
        ExpertAnswer[] users;
        try
        {
            users = mesh is null ? [] : [.. (await mesh.AllAsync(cancellationToken)).Where(expert => files.Contains(mesh.FileOf(expert)))];
        }
        catch (ToolException fault)
        {
            terminal.Say($"Did not check for updates, because the running mesh may be using the model. {fault.Message}");
            return await FetchAsync(updates: false, keepsReplaced: true);
        }
        foreach (var expert in users.Where(expert => expert.IsDownload).DistinctBy(expert => expert.Source))
        {
            var pull = new ModelPull(mesh!, terminal) { Updates = true };
            await pull.EnsureAsync(new(expert.Id), cancellationToken);
            terminal.Say($"The running mesh has {expert.Called}. {pull.Note}");
        }
        return await FetchAsync(updates: !users.Any(expert => expert.IsDownload), keepsReplaced: users.Length > 0);

        async Task<IReadOnlyList<CachedModel>> FetchAsync(bool updates, bool keepsReplaced)
        {
            using var fetch = new ModelFetch(settings, people.Writer, people.IsTerminal, terminal.Clock) { KeepsReplaced = keepsReplaced };
            return await (updates ? fetch.PullAsync(entry, cancellationToken) : fetch.GetAsync(entry, cancellationToken));
        }
    }

    private static MeshModels? OpenRunningMesh(Terminal terminal) =>
        MeshOptions.RunningDataOf(terminal.Variable, null) is var data && RunningMesh.IsOn(data) && RouterAddress.Read(data) is { } url
            ? new(new(MeshOptions.UrlOf(url), terminal.Variable("MESH_API_KEY") ?? LocalTokens.Read(data, LocalTokens.Owner), terminal)
            { Service = Problem.Router }, data, terminal)
            : null;
}
