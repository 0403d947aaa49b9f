using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Tool.Governance;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Verbs.Everyday;

/// <summary><c>mesh rm</c>. It deletes only what the mesh knows by a name of the hub, and so can download again.</summary>
internal static class RemoveVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("model") { Description = "Model name." };
        var verb = new Verb("rm", "Remove a model from the running mesh, and delete its download. Your own files stay.", "mesh rm qwen3.5:4b") { name };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var model = GivenModel.Read(arguments.GetValue(name)!, terminal.Variable, mayBeGone: true);
            using var models = await new MeshAccess(mesh, arguments, terminal).OpenAsync(cancellationToken);
            var expert = await models.FindAsync(model, cancellationToken) ?? throw model.Unknown();
            await models.WaitForLeaseAsync(cancellationToken);
            await models.Router.RemoveAsync($"mesh/experts/{Uri.EscapeDataString(expert.Id)}", cancellationToken);
            var rest = await models.AllAsync(cancellationToken);
            if (rest.Any(other => other.Id == expert.Id))
                throw new ToolException(ExitCode.Refused, $"{expert.Called} came by a vote or with a machine. To propose its removal: mesh propose remove-expert {expert.Id}");
            if (models.Data is { } data && ExpertId.TryParse(expert.Id, out var id))
                new AllowedFiles(data).Forget(id);
            terminal.Print(Plain.Of($"Removed {expert.Called}. {DeleteDownload(models, expert, rest)}".TrimEnd()));
            return ExitCode.Ok;
        }));
        return verb;
    }

    /// <returns>What became of its file.</returns>
    private static string DeleteDownload(MeshModels models, ExpertAnswer expert, IReadOnlyList<ExpertAnswer> rest)
    {
        if (!expert.IsDownload)
            return ServerAddress.Is(expert.Source ?? "") ? "Nothing was changed at the server." : "Its file stays.";
        var later = $"`mesh models remove {expert.Source}`";
        if (models.Cache is not { } cache)
            return $"To delete its download, run {later} on the mesh's machine.";
        // A repository whose download has not ended must not cost another quantization that is here.
        if (models.FileOf(expert) is not { } file || (expert.Model is null && cache.Find(HubName.Parse(expert.Source!)) is null))
            return "";
        if (rest.FirstOrDefault(other => models.FileOf(other) == file) is { } user)
            return $"Its download stays, because {user.Called} uses it.";
        try
        {
            return cache.Remove(HubName.Parse(expert.Source!)) is > 0 and { } bytes ? $"Freed {Sizes.Of(bytes)}." : "";
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Windows deletes no file that is still loaded.
            throw new ToolException(ExitCode.Refused, $"Removed {expert.Called}, but its download could not be deleted: {fault.Message} Try {later}.");
        }
    }
}
