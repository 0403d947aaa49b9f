using Mesh.Governance.Http;

namespace Router.Api.Http;

/// <summary>Requests of a mesh that uses this one as a server.</summary>
internal static class OtherMeshes
{
    /// <summary>Such a mesh is not told of the models of other servers, so no request can go in a circle.</summary>
    public static bool Sent(HttpRequest request) => request.Headers.ContainsKey(MeshVia.Header);

    /// <summary>Refuses this mesh's own requests, before they wake it or need a key.</summary>
    public static void UseOtherMeshes(this WebApplication app)
    {
        var via = app.Services.GetRequiredService<MeshVia>();
        app.Use((context, next) =>
        {
            if (!Sent(context.Request))
                return next(context);
            context.Response.Headers[MeshVia.Header] = "mesh";
            if (!via.IsOwn(context.Request.Headers[MeshVia.Header].ToString()))
                return next(context);
            context.Response.StatusCode = StatusCodes.Status508LoopDetected;
            return Task.CompletedTask;
        });
    }
}
