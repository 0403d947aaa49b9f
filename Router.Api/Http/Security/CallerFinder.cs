using Mesh.Accounts.Keys;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>
/// The one rule for who is asking. A credential decides. Without one, a caller is let in only straight from this computer or at a door:
/// the account that runs the mesh is its owner, the account that joined is the machine's user, and all others are guests.
/// </summary>
internal sealed class CallerFinder(ApiKeys keys, KeyCheck check, OwnerSessions owners, PageRules pages, LocalAccounts accounts)
{
    /// <returns>Null: the caller is unknown. The endpoint's policy decides whether that matters.</returns>
    /// <exception cref="ApiException">The credential is wrong, or the request is a foreign page's.</exception>
    public async ValueTask<MeshIdentity?> FindAsync(HttpContext context)
    {
        if (MeshIdentity.Of(context) is { } admitted)
            return admitted;
        NetworkListener.CheckRoute(context);
        await owners.IdentifyAsync(context);
        var (request, access, machine) = (context.Request, context.AccessOf(), DoorRequests.UserOf(context));
        var isOpenPort = machine is null && !keys.Required && !NetworkListener.Accepted(context);
        if (access is Access.Anybody or Access.Nodes or Access.Sidecar or Access.Gateways)
        {
            // Behind a proxy, people need the page to show their key.
            if (isOpenPort && !(access == Access.Anybody && request.IsForwarded()))
                RefuseForeignPages(request);
            return null;
        }
        if (machine is not null)
            return await AtDoorAsync(context, machine);
        var isOwner = OwnerSessions.IsOwner(context);
        // A key that the browser still has must not keep its owner from signing in, or from making another.
        if (access is Access.SignIn or Access.OwnerSession && isOwner)
            return MeshIdentity.Owner();
        if (access == Access.SignIn && LocalPage.Sent(context))
            return null;
        var (shown, needsNone) = (Credentials.Of(request), isOwner || (isOpenPort && !request.IsForwarded()));
        if (shown is not null && await check.FindAsync(context, shown, mayBeNoKey: needsNone) is { } identity)
            return identity;
        return isOwner ? MeshIdentity.Owner() : needsNone ? OnThisComputer(context) : null;
    }

    private MeshIdentity OnThisComputer(HttpContext context)
    {
        RefuseForeignPages(context.Request);
        var account = accounts.Of(context.Connection);
        return accounts.IsOwn(account, context.Request) ? MeshIdentity.Owner() : MeshIdentity.Keyless(CredentialKind.Guest, Caller.OfGuest(account));
    }

    private async ValueTask<MeshIdentity?> AtDoorAsync(HttpContext context, Caller machine)
    {
        if (!context.Request.Headers.ContainsKey(DoorCaller.Header))
            return MeshIdentity.Keyless(CredentialKind.Machine, machine);
        // The machine has seen the key, so it opens no more than a user's.
        if (DoorCaller.KeyOf(context.Request) is { } shown && await check.FindAsync(context, shown, mayBeNoKey: false) is { Key: { } key } known)
            return new(known.Kind, known.Caller with { IsUntrustedMachine = machine.IsUntrustedMachine },
                key.IsAdmin ? key with { Role = ApiKeyRole.User } : key);
        return !keys.Required && DoorCaller.IsGuest(context.Request, out var account)
            ? MeshIdentity.Keyless(CredentialKind.Guest, Caller.OfGuest(account, machine))
            : null;
    }

    /// <summary>Where no key is needed, a browser would let any page that it shows act here.</summary>
    private void RefuseForeignPages(HttpRequest request)
    {
        if (pages.RefusalOf(request) is var (code, message))
            throw new HttpException(StatusCodes.Status403Forbidden, message, code);
    }
}
