using Mesh.Accounts.Limits;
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
        headers[$"x-ratelimit-reset-{unit}"] = GoDuration.Of(reset);
        if (!context.Request.Path.StartsWithSegments("/v1/messages"))
            return;
        headers[$"anthropic-ratelimit-{unit}-limit"] = $"{limit}";
        headers[$"anthropic-ratelimit-{unit}-remaining"] = left;
        headers[$"anthropic-ratelimit-{unit}-reset"] = KeyLimits.TextOf(now + reset);
    }
}
