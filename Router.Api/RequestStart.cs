using System.Diagnostics;
using Mesh.Governance.Http;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Security;
using Router.Api.Protocols.LlamaServer;
using Router.Api.Protocols.Ollama;

namespace Router.Api;

/// <summary>The first middleware. It gives a request its id, and the one path, method and content type that all later code knows.</summary>
internal sealed class RequestStart(RequestDelegate next, EndpointDataSource endpoints, MeshVia via)
{
    private readonly ReverseProxy _proxy = new(endpoints);

    public Task InvokeAsync(HttpContext context)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        _proxy.Apply(context);
        DoorRequests.StripPrefix(context);
        // Anthropic's clients look for the second.
        headers["x-request-id"] = headers["request-id"] = "req_" + (Activity.Current?.TraceId.ToHexString() ?? Guid.NewGuid().ToString("n"));
        // Before it wakes the mesh or needs a key.
        if (OtherMeshes.IsLoop(context, via))
        {
            context.Response.StatusCode = StatusCodes.Status508LoopDetected;
            return Task.CompletedTask;
        }
        // The server leaves the body out.
        if (HttpMethods.IsHead(request.Method))
            request.Method = HttpMethods.Get;
        ShortPaths.Expand(request);
        // Also for a path that Ollama does not have.
        if (request.Path.StartsWithSegments("/api"))
            context.Features.Set<IErrorFormat>(OllamaErrors.Format);
        UntypedBodies.ReadAsJson(request);
        RequestLimits.LimitBody(context);
        return next(context);
    }
}
