using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Models;

/// <summary><c>mesh rm</c>. It deletes only what the mesh has downloaded, and so can download again.</summary>
internal static class RemoveVerb
{
    private static readonly TimeSpan HomeTimeout = TimeSpan.FromSeconds(10);

    public static Command Create(Terminal terminal)
    {
        var names = new Argument<string[]>("model") { Description = "Model name.", Arity = ArgumentArity.OneOrMore };
        var verb = new Verb("rm", "Remove a model from the running mesh, and delete its download. Your own files stay.", "mesh rm qwen3.5:4b") { names };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var given = Array.ConvertAll(arguments.GetValue(names)!, name => GivenModel.Read(name, terminal.Variable, mayBeGone: true));
            using var models = await new MeshAccess(mesh, arguments, terminal).FindAsync(cancellationToken);
            using var local = models is null ? null : await models.OpenLocalAsync(cancellationToken);
            foreach (var model in given)
                if (models is not null && await RemoveCreatedAsync(models, model.Word, cancellationToken))
                    terminal.Print(Plain.Of($"Removed {model.Word}. The model that it was made from stays."));
                else if (local is not null && await local.FindAsync(model, cancellationToken) is { } own)
                {
                    terminal.Print(Plain.Of(await RemoveAsync(local, own, terminal, cancellationToken)));
                    await WaitForHomeAsync(models!, own, terminal.Clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                else
                    terminal.Print(Plain.Of(models is not null && await models.FindAsync(model, cancellationToken) is { } expert
                        ? await RemoveAsync(models, expert, terminal, cancellationToken)
                        : await RemoveUnfinishedAsync(local ?? models, model, terminal, cancellationToken)));
            return ExitCode.Ok;
        }));
        return verb;
    }

    /// <returns>False: no created model has that name.</returns>
    private static async Task<bool> RemoveCreatedAsync(MeshModels models, string name, CancellationToken cancellationToken)
    {
        if (!ListVerb.CreatedIn(await models.ListAsync("&limit=1", cancellationToken))
            .Any(created => created.Name.Equals(NamedModel.Plain(name), StringComparison.OrdinalIgnoreCase)))
            return false;
        await models.WaitForLeaseAsync(cancellationToken);
        await models.Router.RemoveAsync($"mesh/experts/{Uri.EscapeDataString(name)}", cancellationToken);
        return true;
    }

    /// <summary>The home hears of it a moment later, and the next <c>mesh list</c> should not show it.</summary>
    private static async Task WaitForHomeAsync(MeshModels door, ExpertAnswer removed, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < HomeTimeout; await door.PauseAsync(began, cancellationToken))
            if (await door.NamedAsync($"{removed.Worker}.{removed.Id}", cancellationToken) is null)
                return;
    }

    private static async Task<string> RemoveAsync(MeshModels models, ExpertAnswer expert, Terminal terminal, CancellationToken cancellationToken)
    {
        await models.WaitForLeaseAsync(cancellationToken);
        await models.Router.RemoveAsync($"mesh/experts/{Uri.EscapeDataString(expert.Id)}", cancellationToken);
        var rest = await models.AllAsync(cancellationToken);
        if (rest.Any(other => other.Id == expert.Id))
            throw new ToolException(ExitCode.Refused,
                $"{expert.Called} came by a vote or with a machine. Remove it on that machine, or propose its removal: mesh propose remove-expert {expert.Id}");
        if (models.Data is { } data && ExpertId.TryParse(expert.Id, out var id))
            new AllowedFiles(data).Forget(id);
        var unfinished = expert.IsDownload && models.Data is not null && rest.All(other => other.Source != expert.Source)
            ? await DiscardAsync(expert.Source!, terminal, cancellationToken)
            : null;
        return $"Removed {expert.Called}. {DeleteDownload(models, expert, rest, unfinished ?? 0)}".TrimEnd();
    }

    /// <summary>An interrupted pull leaves no expert, and the first one leaves no running mesh either.</summary>
    private static async Task<string> RemoveUnfinishedAsync(
        MeshModels? models, GivenModel model, Terminal terminal, CancellationToken cancellationToken)
    {
        var absent = models is null ? new ToolException(ExitCode.Unreachable, $"No mesh is running. {Problem.HowToStart}") : model.Unknown();
        if (model.Hub is not { } name)
            throw absent;
        var command = $"`mesh models remove {model.Pulled}`";
        if (models is { Data: null })
            throw new ToolException(absent.Code, $"{absent.Message} To delete a download, run {command} on the mesh's machine.");
        if (new ModelCache(HubSettings.From(terminal.Variable)).Find(name) is not null)
            throw new ToolException(absent.Code, $"{absent.Message} To delete only its download, run {command}.");
        var freed = await DiscardAsync($"{name}", terminal, cancellationToken) ?? throw absent;
        return $"Removed the unfinished download of {model.Pulled}. {Freed(freed)}".TrimEnd();
    }

    private static async Task<long?> DiscardAsync(string name, Terminal terminal, CancellationToken cancellationToken)
    {
        var downloads = new UnfinishedDownloads(HubSettings.From(terminal.Variable), terminal.Clock);
        try
        {
            return await downloads.RemoveAsync(HubName.Parse(name), cancellationToken);
        }
        catch (HubException fault) when (fault.Fault == HubFault.Wrong)
        {
            return null; // a catalogue has given the expert an invalid name
        }
    }

    private static string Freed(long bytes) => bytes > 0 ? $"Freed {Sizes.Of(bytes)}." : "";

    /// <returns>What became of its file.</returns>
    private static string DeleteDownload(MeshModels models, ExpertAnswer expert, IReadOnlyList<ExpertAnswer> rest, long freed)
    {
        if (!expert.IsDownload)
            return ServerAddress.Is(expert.Source ?? "") ? "Nothing was changed at the server." : "Its file stays.";
        var later = $"`mesh models remove {expert.Source}`";
        if (models.Cache is not { } cache)
            return $"To delete its download, run {later} on the mesh's machine.";
        // A repository whose download has not ended must not cost another quantization that is here.
        if (models.FileOf(expert) is not { } file || (expert.Model is null && cache.Find(HubName.Parse(expert.Source!)) is null))
            return Freed(freed);
        if (rest.FirstOrDefault(other => models.FileOf(other) == file) is { } user)
            return $"Its download stays, because {user.Called} uses it.";
        if (cache.IsForeign(HubName.Parse(expert.Source!)))
            return $"Its file stays, because another program may have downloaded it. To delete it, run {later}.";
        try
        {
            return Freed(freed + (cache.RemoveOwn(HubName.Parse(expert.Source!), [.. rest.Select(other => other.Source).OfType<string>()]) ?? 0));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Windows deletes no file that is still loaded.
            throw new ToolException(ExitCode.Refused, $"Removed {expert.Called}, but its download could not be deleted: {fault.Message} Try {later}.");
        }
    }
}
