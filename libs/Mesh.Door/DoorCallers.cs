using System.Security.Cryptography;
using System.Text;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using ServiceDefaults;

namespace Mesh.Door;

/// <summary>Tells the routers who has asked at a door. Only this computer can see that.</summary>
/// <param name="token">Proves the account that joined, where the system cannot tell it. Null: there is none.</param>
internal sealed class DoorCallers(PageRules pages, LocalAccounts accounts, string? token)
{
    /// <summary>Sets or removes <see cref="DoorCaller.Header"/>. Text that is no key of a mesh may be another service's secret, and stays here.</summary>
    /// <returns>Why the request gets status 403; null if it may pass.</returns>
    public (string Code, string Message)? Mark(HttpContext context)
    {
        var (request, shown) = (context.Request, Credentials.Of(context.Request) ?? "");
        request.Headers.Remove(DoorCaller.Header);
        if (ApiKeyFile.IsKey(shown))
            request.Headers[DoorCaller.Header] = shown;
        else if (token is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(shown), Encoding.UTF8.GetBytes(token)))
            return null;
        else if (request.IsForwarded())
            request.Headers[DoorCaller.Header] = DoorCaller.Forwarded;
        else if (pages.RefusalOf(request) is { } refusal)
            return refusal;
        else if (accounts.Of(context.Connection) is var account && !accounts.IsOwn(account, request))
            request.Headers[DoorCaller.Header] = DoorCaller.Guest(account);
        return null;
    }
}
