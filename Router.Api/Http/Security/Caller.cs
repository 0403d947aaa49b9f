using Mesh.Contracts.Labels;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>Who owns private data. A name is not enough, since a new key or machine can take the name of a revoked one.</summary>
/// <param name="Id">The name, a colon, and a fingerprint of the key. Without API keys, all who ask the router directly are one caller.</param>
/// <param name="IsUntrustedMachine">The request came through the door of an untrusted machine.</param>
internal sealed record Caller(string Id, bool IsUntrustedMachine = false)
{
    private static readonly Caller Anybody = new("anybody:");

    public static Caller Of(HttpContext context)
    {
        if (context.Items[typeof(Caller)] is Caller door)
            return door;
        return context.Items[typeof(Authentication)] is ApiKey key ? new(IdOf(key.Name, key.Hash)) : Anybody;
    }

    public static void SetMachine(HttpContext context, IMeshNode node, string name, string key) =>
        context.Items[typeof(Caller)] = new Caller(IdOf(DoorRequests.CallerNameOf(name), key), node.Configuration?.FindMachine(name) is not { Own: true });

    public static string NameOf(string id) => id[..id.LastIndexOf(':')];

    private static string IdOf(string name, string key) => $"{name}:{ValueHash.Of(key)[..32]}";
}
