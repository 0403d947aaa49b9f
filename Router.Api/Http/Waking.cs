using Mesh.Governance.Http;

namespace Router.Api.Http;

/// <summary>A request keeps the mesh awake. After a sleep it first waits for the lease, which comes together with any halt.</summary>
internal static class Waking
{
    /// <summary>Probes, collectors, the sidecar and other nodes ask all the time, and need no lease.</summary>
    private static readonly string[] Unnoticed = ["/health", "/alive", "/metrics", "/healthz", "/dapr", "/chorus"];

    /// <summary>A halt waits for nothing.</summary>
    private static readonly string[] Halts = ["/governance/halt", "/worldcompute.v1.MeshLlmService/HaltMesh"];

    public static void UseWaking(this WebApplication app)
    {
        var sleep = app.Services.GetRequiredService<NodeSleep>();
        app.Use((context, next) => IsAmong(context.Request.Path, Unnoticed) ? next(context) : RunAwakeAsync(context, next, sleep));
    }

    private static async Task RunAwakeAsync(HttpContext context, RequestDelegate next, NodeSleep sleep)
    {
        sleep.Hold();
        try
        {
            if (sleep.Renewed is { IsCompleted: false } renewed && !IsAmong(context.Request.Path, Halts))
                await renewed;
            await next(context);
        }
        finally
        {
            sleep.Release();
        }
    }

    private static bool IsAmong(PathString path, string[] starts) => starts.Any(start => path.StartsWithSegments(start));
}
