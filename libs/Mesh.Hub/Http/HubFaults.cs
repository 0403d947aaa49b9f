using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace Mesh.Hub.Http;

/// <summary>What the hub's refusals mean, in words for people.</summary>
internal static partial class HubFaults
{
    private const string Gated = "GatedRepo";

    /// <param name="asked">What was asked for: a repository, or a file of it.</param>
    public static Exception Of(HttpResponseMessage response, string repository, string asked, HubSettings settings, TimeProvider time)
    {
        var page = new Uri(settings.Endpoint, repository);
        var code = response.Headers.TryGetValues("X-Error-Code", out var codes) ? codes.First() : null;
        return response.StatusCode switch
        {
            var status when status == HttpStatusCode.Forbidden || code == Gated => new HubException(HubFault.Denied,
                $"{repository} is gated or private. If it has terms, accept them on {page}, then set HF_TOKEN to a token of your account that may read it."),
            // To strangers the hub does not say whether a repository is private or does not exist.
            HttpStatusCode.Unauthorized => new HubException(HubFault.Denied, settings.Token is null
                ? $"There is no public repository {repository}. Check the name; if it is private or has terms to accept ({page}), set HF_TOKEN."
                : $"The hub rejected the token in HF_TOKEN, or {repository} does not exist."),
            HttpStatusCode.NotFound or HttpStatusCode.Gone => new HubException(HubFault.Missing, $"The hub has no {asked}. Check the name on {page}."),
            HttpStatusCode.TooManyRequests => new PassingException(
                new(HubFault.CutOff, "The hub's rate limit was reached. Try again later, or set HF_TOKEN."),
                PauseOf(response.Headers.RetryAfter, time) ?? UntilReset(response)),
            HttpStatusCode.RequestTimeout or >= HttpStatusCode.InternalServerError => new PassingException(
                new(HubFault.CutOff, $"The hub reported a server error ({(int)response.StatusCode}). Try again later; the download will resume."),
                PauseOf(response.Headers.RetryAfter, time)),
            _ => new HubException(HubFault.CutOff, $"The hub answered {(int)response.StatusCode} when it was asked for {asked}."),
        };
    }

    private static TimeSpan? PauseOf(RetryConditionHeaderValue? after, TimeProvider time) =>
        after?.Delta ?? (after?.Date - time.GetUtcNow() is { } pause ? pause > TimeSpan.Zero ? pause : TimeSpan.Zero : null);

    /// <summary>The hub counts requests in windows of five minutes, and says when the next begins: <c>RateLimit: "api";r=0;t=SECONDS</c>.</summary>
    private static TimeSpan? UntilReset(HttpResponseMessage response) =>
        response.Headers.TryGetValues("RateLimit", out var limits) && Reset().Match(string.Join(',', limits)) is { Success: true } reset
            ? TimeSpan.FromSeconds(Math.Max(1, int.Parse(reset.Groups[1].ValueSpan, CultureInfo.InvariantCulture)))
            : null;

    [GeneratedRegex(@";\s*r=0\s*;\s*t=([0-9]{1,9})")]
    private static partial Regex Reset();
}
