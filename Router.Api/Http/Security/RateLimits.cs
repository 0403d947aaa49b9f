using Mesh.Accounts.Limits;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Router.Api.Http.Security;

/// <summary>So many requests a minute for each user: as people govern it, else as the router is set.</summary>
internal sealed class RateLimits(IOptions<RouterOptions> options, IMeshNode node, TimeProvider time, SharedCounts? shared = null)
{
    private readonly MinuteCounts _counts = shared?.Requests ?? new(time);

    /// <returns>The refusal of one too many, or null.</returns>
    public ApiException? Count(HttpContext context)
    {
        if (LimitOf(context) is not (> 0 and var limit))
            return null;
        // Another limit is another count: it holds from the next request on.
        var refusal = _counts.TryAdd($"{limit} {CounterOf(context)}", limit, out var left, out var reset);
        LimitHeaders.Set(context, "requests", limit, left, reset, time.GetUtcNow());
        return refusal is not { } wait ? null : ApiErrors.Busy(
            $"Rate limit reached: {limit} requests per minute ({(Voted(context) is null ? "Mesh__Router__RequestsPerMinute" : "set by a vote")}). "
            + $"Please try again in {Math.Ceiling(wait.TotalSeconds)}s.", wait);
    }

    /// <summary>Moves a request that turns out to read ahead to a count of its own, so that it leaves the user's questions their limit.</summary>
    /// <exception cref="ApiException">Busy: that count has reached the limit.</exception>
    public void CountAsReadAhead(HttpContext context)
    {
        if (LimitOf(context) is not (> 0 and var limit))
            return;
        _counts.Remove($"{limit} {CounterOf(context)}");
        var refusal = _counts.TryAdd($"{limit} reading ahead for {CounterOf(context)}", limit, out var left, out var reset);
        LimitHeaders.Set(context, "requests", limit, left, reset, time.GetUtcNow());
        if (refusal is { } wait)
            throw ApiErrors.Busy($"Rate limit reached: {limit} requests per minute may read ahead. Questions are counted apart.", wait, isBackground: true);
    }

    private int LimitOf(HttpContext context) => IsOfUser(context) && !context.RouteIs(RouteTraits.Unlimited) ? PerMinute(context) : 0;

    /// <summary>What people decided, else the router's own; 0: no limit.</summary>
    private int PerMinute(HttpContext context) => Voted(context) ?? options.Value.RequestsPerMinute;

    /// <summary>A vote on the name of a user's first key also holds for their further ones.</summary>
    private int? Voted(HttpContext context) => node.Configuration?.Security is not { } security ? null
        : security.RateLimitOf(Authentication.KeyName(context) is var key && security.RateLimits.Any(limit => limit.Name == key) ? key : Caller.Of(context).Name);

    /// <summary>Probes, halts and the nodes' own calls are nobody's.</summary>
    public static bool IsOfUser(HttpContext context) => context.AccessOf() >= Access.SignIn && !IsOfHalt(context.Request.Path);

    /// <summary>A halt is never one too many, and neither is what ends it.</summary>
    public static bool IsOfHalt(PathString path) =>
        path.StartsWithSegments("/governance/halt") || path.StartsWithSegments("/governance/resume") || path.StartsWithSegments("/worldcompute.v1.MeshLlmService/HaltMesh");

    /// <summary>A machine could name any number of guests, so they count together.</summary>
    private static string CounterOf(HttpContext context) =>
        MeshIdentity.Of(context)?.Kind == CredentialKind.Guest && DoorRequests.MachineOf(context) is { } machine ? $"guests of {machine}"
        : "user " + Caller.Of(context).Id;
}
