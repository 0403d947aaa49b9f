namespace Mesh.Contracts.Experts;

/// <summary>The actors that tell routers which gateways there are, and which machines each one has. The one of <see cref="ActorType"/> keeps the list, in memory only.</summary>
public static class GatewayActorContract
{
    public const string ActorType = "GatewayActor", Id = "gateways";

    /// <summary><c>string key -> ()</c>: lists the gateway with this <see cref="WorkerProfile.Key"/> for three times <see cref="AnnounceInterval"/>.</summary>
    public const string Announce = "AnnounceAsync";

    /// <summary><c>() -> string[]</c>: the keys. It lacks gateways for a while after the actor has moved.</summary>
    public const string List = "ListAsync";

    /// <summary>
    /// <c>MachinesQuery -> MachineChanges</c>, of the gateway that hosts the actor. It waits for a change, so each router calls an actor with an id of its own.
    /// </summary>
    public const string Follow = "FollowAsync";

    /// <summary><c>PromptDeletions -> ()</c>: the gateway passes them on to its machines and fleets, also to those that connect later.</summary>
    public const string DeletePrompts = "DeletePromptsAsync";

    public static readonly TimeSpan AnnounceInterval = TimeSpan.FromSeconds(5);

    /// <summary>Dapr cancels actor calls older than 2 s whenever a host comes or goes.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1.5);

    /// <summary>The type that only this gateway hosts.</summary>
    public static string ActorTypeOn(string gateway) => $"{ActorType}-{gateway}";
}

/// <param name="Epoch">Of the last answer. With another one than the gateway's, all its machines are listed.</param>
/// <param name="Position">Of the last answer.</param>
/// <param name="Wait">For a change, up to <see cref="GatewayActorContract.MaxWait"/>.</param>
public sealed record MachinesQuery(Guid Epoch, long Position, TimeSpan Wait);

/// <param name="Epoch">New with every start of the gateway.</param>
/// <param name="Connected">Machines that have connected, or whose experts have changed.</param>
/// <param name="Gone">Machines that have disconnected.</param>
public sealed record MachineChanges(Guid Epoch, long Position, IReadOnlyList<string> Connected, IReadOnlyList<string> Gone);
