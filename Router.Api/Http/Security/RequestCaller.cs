using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

internal static class RequestCaller
{
    extension(Caller)
    {
        public static Caller Of(HttpContext context) => MeshIdentity.Of(context)?.Caller ?? Caller.Unknown;

        public static Caller OfMachine(IMeshNode node, string name, string key) =>
            Caller.OfMachine(name, key, node.Configuration?.FindMachine(name) is { Own: true });
    }
}
