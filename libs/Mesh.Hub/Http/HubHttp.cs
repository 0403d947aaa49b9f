using System.Collections.Concurrent;
using System.Net.Http.Headers;

namespace Mesh.Hub.Http;

/// <summary>Requests to the hub. The token goes to the hub alone, never to the host that a redirect leads to.</summary>
internal sealed class HubHttp(HubSettings settings) : IDisposable
{
    private const int MostRedirects = 8;
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(15);

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, ConnectTimeout = ConnectLimit })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { UserAgent = { new ProductInfoHeaderValue("mesh", null) } },
    };

    /// <summary>Addresses at which the hub sends the bytes itself, as a mirror does.</summary>
    private readonly ConcurrentDictionary<Uri, bool> _ownFiles = new();

    private volatile bool _wasReached;

    public void Dispose() => _http.Dispose();

    /// <param name="path">Below the hub's address, or where the hub has redirected to.</param>
    /// <param name="range">The bytes that are wanted; null: all.</param>
    /// <returns>For HEAD the hub's own last answer, which describes a file that lies elsewhere.</returns>
    public async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, RangeHeaderValue? range, Patience patience)
    {
        var address = new Uri(settings.Endpoint, path);
        if (range is null || !IsHub(address) || _ownFiles.ContainsKey(address))
            return await FollowAsync(method, address, range, range, patience);
        // The hub may sign a range into the address that it redirects to, and that address then refuses all others.
        var response = await FollowAsync(method, address, null, range, patience);
        if (!response.IsSuccessStatusCode || response.RequestMessage is not { Headers.Range: null, RequestUri: { } own })
            return response;
        response.Dispose();
        _ownFiles[own] = true;
        return await FollowAsync(method, own, range, range, patience);
    }

    private async Task<HttpResponseMessage> FollowAsync(
        HttpMethod method, Uri address, RangeHeaderValue? atHub, RangeHeaderValue? elsewhere, Patience patience)
    {
        for (var redirects = 0; redirects <= MostRedirects; redirects++)
        {
            using var request = new HttpRequestMessage(method, address);
            if (IsHub(address) && settings.Token is { } token)
                request.Headers.Authorization = new("Bearer", token);
            request.Headers.Range = IsHub(address) ? atHub : elsewhere;
            var response = await ReachAsync(request, patience);
            if (Next(response, address) is not { } next || (method == HttpMethod.Head && !IsHub(next)))
                return response;
            response.Dispose();
            address = next;
        }
        throw new HubException(HubFault.CutOff, "The hub redirected too many times.");
    }

    /// <summary>Who has no network should not wait for several tries to hear of it; who had one a moment ago may have it back soon.</summary>
    private async Task<HttpResponseMessage> ReachAsync(HttpRequestMessage request, Patience patience)
    {
        try
        {
            var response = await patience.WaitAsync(token => new ValueTask<HttpResponseMessage>(_http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token)));
            _wasReached = true;
            return response;
        }
        catch (PassingException fault) when (!_wasReached && fault.Lasting.InnerException is OperationCanceledException or HttpRequestException
        {
            HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
                or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError,
        })
        {
            var why = fault.Lasting.InnerException is HttpRequestException refused ? refused.Message : "no answer";
            throw new HubException(HubFault.Unreachable, $"The hub at {settings.Endpoint} cannot be reached: {why}.", fault);
        }
    }

    private static Uri? Next(HttpResponseMessage response, Uri address)
    {
        if ((int)response.StatusCode is not (301 or 302 or 303 or 307 or 308) || response.Headers.Location is not { } location)
            return null;
        var next = new Uri(address, location);
        return next.Scheme == Uri.UriSchemeHttps || next.Scheme == address.Scheme
            ? next
            : throw new HubException(HubFault.CutOff, "The hub redirected to an address that is not safe.");
    }

    private bool IsHub(Uri address) => Uri.Compare(address, settings.Endpoint, UriComponents.SchemeAndServer, UriFormat.Unescaped, StringComparison.OrdinalIgnoreCase) == 0;
}
