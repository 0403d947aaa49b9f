using System.Threading.RateLimiting;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Microsoft.Extensions.Options;
using Router.Api.Http.Errors;
using Router.Api.Settings;

namespace Router.Api.Http.Security;

/// <summary>So many requests a minute for each API key, or for each address where no keys are in use: as people govern it, else as the router is set.</summary>
internal sealed class RateLimits : IDisposable
{
    /// <summary>llama-server's routes, which have no common prefix.</summary>
    public static readonly string[] LlamaPaths =
    [
        "/completion", "/completions", "/infill", "/embedding", "/embeddings", "/tokenize", "/detokenize", "/apply-template", "/props", "/slots",
    ];

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly PathString[] Areas =
        ["/v1", "/api", "/mesh", "/governance", "/ledger", "/selfprompt", "/worldcompute.v1.MeshLlmService", .. LlamaPaths.Select(path => new PathString(path))];

    private readonly IOptions<RouterOptions> _options;
    private readonly IMeshNode _node;
    private readonly SharedCounts? _shared;

    /// <summary>Made with the first request that has a limit: its timer wakes the router ten times a second.</summary>
    private readonly Lazy<PartitionedRateLimiter<HttpContext>> _limiter;

    public RateLimits(IOptions<RouterOptions> options, IMeshNode node, SharedCounts? shared = null)
    {
        (_options, _node, _shared) = (options, node, shared);
        _limiter = new(() => PartitionedRateLimiter.Create<HttpContext, (string Caller, int PerMinute)>(context =>
            PerMinute(context) is > 0 and var perMinute
                // Another limit is another partition: it holds from the next request on, and counts anew.
                ? RateLimitPartition.GetSlidingWindowLimiter(
                    (Caller(context), perMinute), _ => new() { PermitLimit = perMinute, Window = Window, SegmentsPerWindow = 12, QueueLimit = 0 })
                : RateLimitPartition.GetNoLimiter(("", 0))));
    }

    public void Dispose()
    {
        if (_limiter.IsValueCreated)
            _limiter.Value.Dispose();
    }

    /// <summary>Answers one too many with 429.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next) => IsLimited(context.Request.Path) && PerMinute(context) > 0 ? LimitAsync(context, next) : next(context);

    private Task LimitAsync(HttpContext context, RequestDelegate next) => TryCount(context) is not { } wait ? next(context)
        : ErrorBody.SendAsync(context, ApiErrors.Busy(
            $"Rate limit reached: {PerMinute(context)} requests per minute ({(Voted(context) is null ? "Mesh__Router__RequestsPerMinute" : "set by a vote")}). "
            + "Please try again later.", wait));

    /// <returns>Null if the request is admitted, else how long its caller should wait.</returns>
    private TimeSpan? TryCount(HttpContext context)
    {
        if (_shared is not null)
            return PerMinute(context) is > 0 and var limit ? _shared.Requests.TryAdd($"{limit} {Caller(context)}", limit) : null;
        using var lease = _limiter.Value.AttemptAcquire(context);
        return lease.IsAcquired ? null : lease.TryGetMetadata(MetadataName.RetryAfter, out var wait) ? wait : Window / 12;
    }

    /// <summary>What people decided, else the router's own; 0: no limit.</summary>
    private int PerMinute(HttpContext context) => Voted(context) ?? _options.Value.RequestsPerMinute;

    private int? Voted(HttpContext context) => _node.Configuration?.Security?.RateLimitOf(Authentication.KeyName(context));

    private static bool IsLimited(PathString path) => Areas.Any(area => path.StartsWithSegments(area)) && !IsOfHalt(path);

    /// <summary>A halt is never one too many, and neither is what ends it.</summary>
    private static bool IsOfHalt(PathString path) =>
        path.StartsWithSegments("/governance/halt") || path.StartsWithSegments("/governance/resume") || path.StartsWithSegments("/worldcompute.v1.MeshLlmService/HaltMesh");

    private static string Caller(HttpContext context) => Authentication.KeyName(context) is { } key ? "key " + key : "address " + context.Connection.RemoteIpAddress;
}
