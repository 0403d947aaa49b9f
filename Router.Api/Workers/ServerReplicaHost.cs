using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;
using Mesh.Pools.Replicas;
using Mesh.Pools.Servers;

namespace Router.Api.Workers;

/// <summary>Other servers, and the models that they list. A server loads its models itself, so every order is answered from its last list.</summary>
internal sealed class ServerReplicaHost(ServerLinks links, TimeProvider time) : IReplicaHost
{
    public event Action<string?>? Changed { add => links.Changed += value; remove => links.Changed -= value; }

    public IReadOnlyList<WorkerProfile> Workers => [];

    /// <summary>A halt ends the requests themselves.</summary>
    public bool IsSuspended => false;

    public bool Runs(ModelSource source) => source.Kind == SourceKind.Server || source.IsOnServer;

    public Task<ExpertStatus> DescribeAsync(Replica replica, CancellationToken cancellationToken) => Task.FromResult(links.StatusOf(replica) switch
    {
        { Server: null } asked => asked,
        var server => replica.IsOnServer ? StatusOf(replica, server) : server,
    });

    public Task<ExpertStatus> InspectAsync(Replica replica, CancellationToken cancellationToken) => DescribeAsync(replica, cancellationToken);

    public Task<ExpertStatus> LoadAsync(Replica replica, CancellationToken cancellationToken) => DescribeAsync(replica, cancellationToken);

    public Task<ExpertStatus> UnloadAsync(Replica replica, CancellationToken cancellationToken) => DescribeAsync(replica, cancellationToken);

    public Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken) => Task.FromResult<IExpertConnection>(
        ModelOf(replica, links.StatusOf(replica)) is { } model
            ? new ServerReplica(replica.Id.Name, links.ServerOf(replica), model, time)
            : throw new ExpertUnreachableException(replica.Id.Name, "Its server does not list it."));

    public Task RetireAsync(Replica replica, CancellationToken cancellationToken) => links.CloseAsync(replica.Id.Name);

    public Task RejectAsync(Replica replica, string reason, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task CheckAsync(Replica replica, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task FetchTokenizerAsync(Replica replica, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<string> DigestAsync(Replica replica, CancellationToken cancellationToken) => Task.FromResult("");

    public Task LeaveAsync(Replica replica, CancellationToken cancellationToken) => Task.CompletedTask;

    private static ServerModel? ModelOf(Replica replica, ExpertStatus server) => server.Server is { } listing ? ServerNames.Find(listing, replica.Source.ServerModel!) : null;

    private static ExpertStatus StatusOf(Replica replica, ExpertStatus server)
    {
        var (model, connection) = (ModelOf(replica, server), replica.Connection as ServerReplica);
        var card = model is null ? null : ServerCards.Of(replica.Spec, model) with { Examples = server.Server!.Models.Count == 1 ? server.ServerExamples : null };
        var status = new ExpertStatus { Id = replica.Id.Name, State = ExpertState.Ready, Model = card };
        if (server.State != ExpertState.Unloaded || model is null)
            return status with
            {
                State = ExpertState.Unreachable,
                IsAway = true,
                Reason = server.State == ExpertState.Unloaded ? "Its server does not list it." : $"Its server cannot be asked. {server.Reason}".TrimEnd(),
            };
        connection?.Model = model;
        return status with { Progress = 1, LoadsOnRequest = !model.IsLoaded, Speed = connection?.Pace.Speed, ActiveSessions = connection?.Load.Sessions ?? 0 };
    }
}
