using System.CommandLine;
using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary><c>mesh pull</c>: the mesh has the model from then on, whatever it is started with.</summary>
internal static class PullVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("model") { Description = GivenModel.Forms };
        var acceptsLoss = new Option<bool>("--accept-loss") { Description = "Take an update even if it gives fewer right answers on the checks." };
        var verb = new Verb("pull", "Add a model to the mesh for good. Downloads or updates it, and starts the mesh if none runs.",
            "mesh pull qwen3.5:4b\nmesh pull hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q8_0")
        { name, acceptsLoss };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var model = GivenModel.Read(arguments.GetValue(name)!, terminal.Variable);
            var access = new MeshAccess(mesh, arguments, terminal);
            using var models = await access.OpenOrStartAsync(model, cancellationToken);
            using var local = await models.OpenLocalAsync(cancellationToken);
            var isLocal = local is not null && (model is not { Files: null, Hub: null } || await local.FindAsync(model, cancellationToken) is not null);
            var pull = new ModelPull(isLocal ? local! : models, terminal) { Updates = true, AcceptsLoss = arguments.GetValue(acceptsLoss) };
            var expert = await access.ExplainAsync(() => pull.EnsureAsync(model, cancellationToken), cancellationToken) ?? throw model.Unknown();
            if (model.Files is not null || expert.IsDownload)
                await pull.KeepAsync(expert, model, cancellationToken);
            terminal.Print(Plain.Of($"{(isLocal ? "This machine" : "The mesh")} has {expert.Called}. {pull.Note}".TrimEnd()));
            return ExitCode.Ok;
        }));
        return verb;
    }
}
