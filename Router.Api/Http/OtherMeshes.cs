using Mesh.Governance.Http;

namespace Router.Api.Http;

/// <summary>Requests of a mesh that uses this one as a server.</summary>
internal static class OtherMeshes
{
    /// <summary>Such a mesh is not told of the models of other servers, so no request can go in a circle.</summary>
    public static bool Sent(HttpRequest request) => request.Headers.ContainsKey(MeshVia.Header);

    /// <summary>Tells another mesh that this is one too.</summary>
    /// <returns>True: this mesh has sent the request itself.</returns>
    public static bool IsLoop(HttpContext context, MeshVia via)
    {
        if (!Sent(context.Request))
            return false;
        context.Response.Headers[MeshVia.Header] = "mesh";
        return via.IsOwn(context.Request.Headers[MeshVia.Header].ToString());
    }
}
