using Mesh.Governance.Http;
using Mesh.Ledger.Leases;

namespace Router.Api.Http;

/// <summary>A request keeps the mesh awake. While the mesh wakes, it waits for the lease, which comes together with any halt.</summary>
internal static class Waking
{
    /// <summary>Probes, collectors, the sidecar and other nodes ask all the time, and need no lease. Nor do records, sign-ins and syncing chats.</summary>
    private static readonly string[] Unnoticed =
        ["/health", "/alive", "/metrics", "/healthz", "/dapr", "/chorus", "/mesh/requests", "/mesh/why", "/mesh/demand", "/mesh/me", "/mesh/chats"];

    /// <summary>An open page reads these again and again. With <c>wake=false</c> it gets what is known, and the mesh may sleep.</summary>
    private static readonly string[] Watched =
    [
        "/mesh/status", "/mesh/experts", "/mesh/machines", "/mesh/map", "/mesh/observations", "/v1/batches",
        "/governance/machines", "/governance/pairing", "/governance/owner",
    ];

    /// <summary>A halt waits for nothing.</summary>
    private static readonly string[] Halts = ["/governance/halt", "/worldcompute.v1.MeshLlmService/HaltMesh"];

    /// <summary>
    /// A halt or a new entry would have ended the sleep, so an answer need not wait for a round of cosigning. It wakes the mesh when it ends,
    /// or after <see cref="HeadStart"/>: that round would take the processor from its first token.
    /// </summary>
    private static readonly string[] Answers = ["/v1/chat/completions", "/v1/completions", "/v1/responses", "/v1/messages", "/api/chat", "/api/generate"];

    /// <summary>The agent reads these and what lies below them with <c>wake=false</c>, for days on end.</summary>
    private static readonly string[] Followed = ["/governance/self", "/governance/proposals", "/governance/artifacts", "/ledger/find"];

    /// <summary>Every answer of a governed router says whether it has the lease: <c>held</c> or <c>lost</c>. A sleep is no loss.</summary>
    public const string LeaseHeader = "x-mesh-lease";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    public static void UseWaking(this WebApplication app)
    {
        var (sleep, time) = (app.Services.GetRequiredService<NodeSleep>(), app.Services.GetRequiredService<TimeProvider>());
        var node = app.Services.GetRequiredService<IMeshNode>();
        app.Use(rest =>
        {
            RequestDelegate next = context =>
            {
                if (node.Lease is not LeaseState.None and var lease)
                    context.Response.Headers[LeaseHeader] = lease == LeaseState.Lost ? "lost" : "held";
                return rest(context);
            };
            return context => IsAmong(context.Request.Path, Unnoticed) ? next(context)
                : OnlyWatches(context.Request) ? WatchAsync(context, next, sleep, time, app.Lifetime.ApplicationStopping)
                : !sleep.Awake.IsCompleted && IsAmong(context.Request.Path, Answers) ? RunAheadAsync(next(context), sleep, time)
                : RunAwakeAsync(context, next, sleep);
        });
    }

    /// <summary>With <c>wait=true</c> the answer is held back while the mesh sleeps, so that a watcher need not poll.</summary>
    private static async Task WatchAsync(HttpContext context, RequestDelegate next, NodeSleep sleep, TimeProvider time, CancellationToken stopping)
    {
        if (context.Request.Query["wait"] == "true")
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
            await sleep.Awake.WaitAsync(MaxWait, time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await next(context);
    }

    /// <summary>Also for an answer that outlives its request.</summary>
    public static async Task RunAheadAsync(Task answer, NodeSleep sleep, TimeProvider time)
    {
        await answer.WaitAsync(HeadStart, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        sleep.Hold();
        try
        {
            await answer;
        }
        finally
        {
            sleep.Release();
        }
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

    public static bool OnlyWatches(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Query["wake"] == "false"
        && (Watched.Contains(request.Path.Value) || IsAmong(request.Path, Followed));

    private static bool IsAmong(PathString path, string[] starts) => starts.Any(start => path.StartsWithSegments(start));
}
