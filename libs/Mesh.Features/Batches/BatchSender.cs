using Mesh.Accounts.Keys;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;

namespace Mesh.Features.Batches;

/// <summary>The credential that made a batch, without its secret.</summary>
/// <param name="User">The credential's own user, before any join.</param>
/// <param name="Name">Of the key, the sign-in or the service. Null for the owner.</param>
public sealed record BatchSender(CredentialKind Kind, string User, string? Name, bool IsAdmin)
{
    /// <summary>The machine through whose door it came.</summary>
    public string? Machine { get; init; }

    public string? MachineKey { get; init; }

    /// <summary>Its request's headers demanded these, so they hold for every line.</summary>
    public bool OwnMachines { get; init; }

    /// <inheritdoc cref="OwnMachines"/>
    public bool SkipsMemory { get; init; }

    public static BatchSender Of(MeshIdentity identity) => new(
        identity.Kind, identity.Kind == CredentialKind.Key ? identity.Key!.UserId : identity.Caller.Id, identity.Key?.Name, identity.IsAdmin);
}

/// <summary>Finds what a batch's credential may do now, so that a revocation and new limits also hold for a batch that runs.</summary>
public sealed class SenderCheck(ApiKeys keys, UserResolver users, IMeshNode node, TimeProvider time)
{
    /// <exception cref="ApiException">It opens nothing any more.</exception>
    public async ValueTask<MeshIdentity> IdentifyAsync(BatchSender sender, CancellationToken cancellationToken)
    {
        var (machine, configuration) = (sender.Machine, node.Configuration);
        if (machine is not null && new DoorAccess(node, machine, sender.MachineKey!).Refusal is var (code, message))
            throw HttpErrors.Unauthorized(message, code);
        if (sender.Kind == CredentialKind.Owner)
            return await users.ResolveAsync(MeshIdentity.Owner(), cancellationToken);
        var key = sender.Kind == CredentialKind.Key ? keys.List().FirstOrDefault(one => one.Name == sender.Name && one.UserId == sender.User)
            : new(sender.Name!, "", ApiKeyRole.Admin) { User = sender.User };
        if (key is null || key.Limits.Expires <= time.GetUtcNow()
            || configuration?.Security is { } security && (security.IsRevoked(key.Name) || security.IsRevoked(Caller.NameOf(sender.User))))
            throw HttpErrors.Unauthorized($"The access of '{sender.Name}' has expired or was revoked.", HttpErrors.WrongKey);
        var caller = keys.CallerOf(key) with { IsUntrustedMachine = machine is not null && configuration?.FindMachine(machine) is not { Own: true } };
        return await users.ResolveAsync(new(sender.Kind, caller, sender.IsAdmin ? key : key with { Role = ApiKeyRole.User }), cancellationToken);
    }
}
