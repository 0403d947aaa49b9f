using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary>A model that the mesh has, or has just been given.</summary>
/// <param name="Name">What a request calls it.</param>
/// <param name="Keeping">Makes it stay after a restart. That waits for governance, so it runs beside the model's first use.</param>
internal sealed record ReadyModel(string Name, Task Keeping)
{
    /// <exception cref="ToolException">The name is unknown, or the model cannot be had.</exception>
    public static async Task<ReadyModel> GetAsync(
        MeshAccess access, MeshModels models, GivenModel model, Terminal terminal, CancellationToken cancellationToken)
    {
        var isNew = model.Files is not null || (model.Hub is not null && models.MachineFolder is not null
            && await models.FindAsync(model, cancellationToken) is not { Model: not null });
        using var local = isNew ? await models.OpenLocalAsync(cancellationToken) : null;
        var pull = new ModelPull(local ?? models, terminal);
        var expert = await access.ExplainAsync(() => pull.EnsureAsync(model, cancellationToken), cancellationToken);
        if (expert is null && !await models.HasEnsembleAsync(model.Word, cancellationToken))
            throw await models.UnknownAsync(model, cancellationToken);
        return new(NameOf(expert, model), access.HasStarted && expert is not null && model.Hub is not null
            ? pull.KeepAsync(expert, model, cancellationToken) : Task.CompletedTask);
    }

    /// <summary>The model answers in any case, so a refusal is only a note.</summary>
    public async Task WaitUntilKeptAsync(Terminal terminal, CancellationToken cancellationToken)
    {
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var interrupt = terminal.Streams.OnInterrupt(stop.Cancel);
        try
        {
            await Keeping.WaitAsync(stop.Token);
        }
        catch (ToolException refusal)
        {
            terminal.Say($"{refusal.Message}");
        }
    }

    /// <summary>Tags of Ollama that share their weights are one expert, and the name chooses the Modelfile.</summary>
    private static string NameOf(ExpertAnswer? expert, GivenModel model) =>
        expert is null || model is { Hub: null, Files: null } ? model.Word
        : model.Files?.GivenName is { } tag && expert.IsCalled(tag) ? tag
        : expert.Called;
}
