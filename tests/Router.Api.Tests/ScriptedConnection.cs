using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Replicas;

namespace Router.Api.Tests;

internal sealed class ScriptedConnection(ScriptedReplica replica) : IExpertConnection
{
    private readonly TaskCompletionSource<string> _end = replica.Connect();

    public ExpertId Expert => replica.Id;

    public ExpertLoad Load { get; } = replica.Load;

    public Task<string> Closed => _end.Task;

    public Task Used => _end.Task;

    public bool OutlivesSidecar => true;

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) => Closed.IsCompleted || replica.Channel is not { } channel
        ? ValueTask.FromException(new ExpertUnreachableException(Expert, "It computes nothing."))
        : channel.StepAsync(request, reply, cancellationToken);

    public void Release(SessionId session) => replica.Channel?.Release(session);

    public Task FinishAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync()
    {
        _end.TrySetResult("The router has closed it.");
        return default;
    }
}
