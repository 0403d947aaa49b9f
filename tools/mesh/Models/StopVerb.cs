using System.CommandLine;
using System.Text.Json.Nodes;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Models;

/// <summary><c>mesh stop</c>: frees a model's memory, as Ollama's clients do. The next request loads it again.</summary>
internal static class StopVerb
{
    private static readonly TimeSpan UnloadTimeout = TimeSpan.FromSeconds(10);

    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("model") { Description = "Model name." };
        var verb = new Verb("stop", "Unload a model from the running mesh.", "mesh stop qwen3.5:4b") { name };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var model = GivenModel.Read(arguments.GetValue(name)!, terminal.Variable, mayBeGone: true);
            using var models = await new MeshAccess(mesh, arguments, terminal).OpenAsync(cancellationToken);
            var expert = await models.FindAsync(model, cancellationToken);
            if (expert is null && !await models.HasEnsembleAsync(model.Word, cancellationToken))
                throw model.Unknown();
            await models.Router.PostAsync("api/generate", new JsonObject { ["model"] = expert?.Id ?? model.Word, ["keep_alive"] = 0 }.ToJsonString(), cancellationToken);
            terminal.Print(Plain.Of(expert is not null && await UnloadsAsync(models, expert, terminal.Clock, cancellationToken)
                ? $"Unloaded {expert.Called}."
                : $"{expert?.Called ?? model.Word} is unloaded as soon as it answers nothing."));
            return ExitCode.Ok;
        }));
        return verb;
    }

    private static async Task<bool> UnloadsAsync(MeshModels models, ExpertAnswer expert, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < UnloadTimeout; await models.PauseAsync(began, cancellationToken))
            if (await models.NamedAsync(expert.Id, cancellationToken) is not ({ IsLoaded: true } or { State: "loading" or "draining" }))
                return true;
        return false;
    }
}
