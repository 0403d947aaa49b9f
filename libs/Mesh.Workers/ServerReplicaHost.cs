using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;
using Mesh.Pools.Replicas;
using Mesh.Pools.Servers;

namespace Mesh.Workers;

/// <summary>Other servers, and the models that they list. A server loads its models itself, so every order is answered from its last list.</summary>
public sealed class ServerReplicaHost(ServerLinks links, StatusPoll poll, TimeProvider time) : IReplicaHost
{
    public event Action<string?>? Changed { add => links.Changed += value; remove => links.Changed -= value; }

    public IReadOnlyList<WorkerProfile> Workers => [];

    /// <summary>A halt ends the requests themselves.</summary>
    public bool IsSuspended => false;

    public bool Runs(ModelSource source) => source.Kind == SourceKind.Server || source.IsOnServer;

    public async Task<ExpertStatus> WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        if (wanted == Wanted.Gone)
        {
            await links.CloseAsync(replica.Id.Name);
            return new() { Id = replica.Id.Name, State = ExpertState.Unknown };
        }
        var server = links.StatusOf(replica);
        return server.Server is null || !replica.Source.IsOnServer ? server : StatusOf(replica, server);
    }

    public Task FollowAsync(Replica replica, CancellationToken cancellationToken) => poll.WaitAsync(replica, cancellationToken);

    public Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken) => Task.FromResult<IExpertConnection>(
        ModelOf(replica, links.StatusOf(replica)) is { } model
            ? new ServerReplica(replica.Id.Name, links.ServerOf(replica), model, time)
            : throw new ExpertUnreachableException(replica.Id.Name, "Its server does not list it."));

    public Task<string> FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken) => Task.FromResult("");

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
                Rest = server.Rest,
                Reason = server.Rest is not null ? server.Reason
                    : server.State == ExpertState.Unloaded ? "Its server does not list it." : $"Its server cannot be asked. {server.Reason}".TrimEnd(),
            };
        connection?.Model = model;
        return status with { Progress = 1, LoadsOnRequest = !model.IsLoaded, Speed = connection?.Pace.Speed, ActiveSessions = connection?.Load.Sessions ?? 0 };
    }
}
