using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>OpenAI's <c>x-ratelimit-*</c> headers, and on Anthropic's routes also its <c>anthropic-ratelimit-*</c>.</summary>
internal static class LimitHeaders
{
    /// <param name="unit"><c>requests</c> or <c>tokens</c>.</param>
    /// <param name="reset">Until all of the limit is there again.</param>
    public static void Set(HttpContext context, string unit, long limit, long remaining, TimeSpan reset, DateTimeOffset now)
    {
        var (headers, left) = (context.Response.Headers, $"{Math.Max(0, remaining)}");
        headers[$"x-ratelimit-limit-{unit}"] = $"{limit}";
        headers[$"x-ratelimit-remaining-{unit}"] = left;
        headers[$"x-ratelimit-reset-{unit}"] = Duration(reset);
        if (!context.Request.Path.StartsWithSegments("/v1/messages"))
            return;
        headers[$"anthropic-ratelimit-{unit}-limit"] = $"{limit}";
        headers[$"anthropic-ratelimit-{unit}-remaining"] = left;
        headers[$"anthropic-ratelimit-{unit}-reset"] = KeyLimits.TextOf(now + reset);
    }

    /// <summary>As Go writes it, which OpenAI's headers follow: <c>1s</c>, <c>6m0s</c>, <c>2h0m5s</c>. It is rounded up.</summary>
    public static string Duration(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds) switch
    {
        >= 3600 and var all => $"{all / 3600}h{all / 60 % 60}m{all % 60}s",
        >= 60 and var all => $"{all / 60}m{all % 60}s",
        var all => $"{all}s",
    };
}
