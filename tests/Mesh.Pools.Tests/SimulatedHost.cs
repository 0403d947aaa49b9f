using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Tests;

/// <summary>One worker or joined machine of <see cref="SimulatedHosts"/>, with the models that it has.</summary>
internal sealed class SimulatedHost(WorkerProfile profile, bool isMachine)
{
    public WorkerProfile Profile { get; set; } = profile;

    public string Key => Profile.Key;

    public bool IsMachine => isMachine;

    /// <summary>It loads no model.</summary>
    public bool OnlyFleets { get; set; }

    public bool IsStopping { get; set; }

    public bool IsUp { get; set; } = true;

    /// <summary>The router has found out that it is gone.</summary>
    public bool IsMissed { get; set; }

    public Dictionary<ExpertId, SimulatedModel> Models { get; } = [];

    public long UsedBytes => Models.Values.Where(model => model.TakesMemory).Sum(model => model.Card.MemoryBytes);

    public void Remove(ExpertId name)
    {
        if (Models.Remove(name, out var model))
            model.Unload();
    }
}

internal sealed class SimulatedModel(ExpertSpec spec, ModelCard card)
{
    public ExpertSpec Spec => spec;

    public ModelCard Card => card;

    public ExpertState State { get; set; } = ExpertState.Unloaded;

    public string? Reason { get; set; }

    /// <summary>The <see cref="Replica.Host"/> of its last order. Null: Dapr has placed its actor.</summary>
    public string? Owner { get; set; }

    /// <summary>It goes with its last connection.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The load that is under way.</summary>
    public Task? Loading { get; set; }

    public List<SimulatedConnection> Connections { get; } = [];

    /// <inheritdoc cref="ExpertStatus.AwaitsUnload"/>
    public bool AwaitsUnload { get; set; }

    /// <inheritdoc cref="ExpertStatus.WasEvicted"/>
    public bool WasEvicted { get; set; }

    public bool TakesMemory => State is ExpertState.Loading or ExpertState.Ready;

    public void Unload()
    {
        (State, Loading, AwaitsUnload) = (ExpertState.Unloaded, null, false);
        Connections.ToList().ForEach(connection => connection.End("Its model is gone."));
        Connections.Clear();
    }
}

/// <param name="channel">Computes the steps.</param>
internal sealed class SimulatedConnection(ExpertId id, IExpertChannel? channel, Action<SimulatedConnection> onClosed) : IExpertConnection
{
    private readonly TaskCompletionSource<string> _end = new();

    public ExpertId Expert => id;

    public Task<string> Closed => _end.Task;

    public Task Used => _end.Task;

    public ExpertLoad Load { get; } = new();

    public bool OutlivesSidecar => true;

    public void End(string reason) => _end.TrySetResult(reason);

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) => Closed.IsCompleted || channel is null
        ? ValueTask.FromException(new ExpertUnreachableException(id, "It is closed."))
        : channel.StepAsync(request, reply, cancellationToken);

    public void Release(SessionId session) => channel?.Release(session);

    public Task FinishAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync()
    {
        End("The router has closed it.");
        onClosed(this);
        return default;
    }
}
