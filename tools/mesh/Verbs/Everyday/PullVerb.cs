using System.CommandLine;
using Mesh.Hub;
using Mesh.Tool.Governance;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Verbs.Everyday;

/// <summary><c>mesh pull</c>: the mesh has the model from then on, whatever it is started with.</summary>
internal static class PullVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("model") { Description = GivenModel.Forms };
        var verb = new Verb("pull", "Add a model to the mesh for good. Downloads it, and starts the mesh if none runs.",
            "mesh pull qwen3.5:4b\nmesh pull hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF:Q8_0")
        { name };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var model = GivenModel.Read(arguments.GetValue(name)!, terminal.Variable);
            var access = new MeshAccess(mesh, arguments, terminal);
            using var models = await access.OpenOrStartAsync(model, cancellationToken);
            var pull = new ModelPull(models, terminal);
            var expert = await access.ExplainAsync(() => pull.EnsureAsync(model, cancellationToken), cancellationToken) ?? throw model.Unknown();
            if (model.Files is not null || expert.IsDownload)
                await pull.KeepAsync(expert, model, cancellationToken);
            terminal.Print(Plain.Of($"The mesh has {expert.Called}."));
            if (expert is { IsDownload: true, Model: { Projector: null, EmbeddingsOnly: false } } && models.Data is not null)
                await AddProjectorAsync(expert, terminal, cancellationToken);
            return ExitCode.Ok;
        }));
        return verb;
    }

    /// <summary>An earlier release has downloaded the model alone, or the projector's download has failed. A worker does not ask the hub about a model that it has.</summary>
    private static async Task AddProjectorAsync(ExpertAnswer expert, Terminal terminal, CancellationToken cancellationToken)
    {
        var people = terminal.Error.Profile.Out;
        using var fetch = new ModelFetch(HubSettings.From(terminal.Variable), people.Writer, people.IsTerminal, terminal.Clock);
        if (await fetch.AddProjectorAsync(expert.Source!, cancellationToken))
            terminal.Say($"Downloaded its projector, which is used from the model's next load on. `mesh stop {expert.Id}` unloads it.");
    }
}
