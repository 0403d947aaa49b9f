using System.Net;
using Dapr.Client;
using Mesh.Contracts.Timing;
using Mesh.Platform.Network;
using ServiceDefaults;

namespace Mesh.Gateway;

/// <summary>Governance, through this worker's sidecar or at the address that the settings give it.</summary>
internal sealed class GovernanceCalls(AppAddresses addresses, TimeProvider time) : IDisposable
{
    private const string Address = "http://governance/governance/";
    private const int MostAnswerBytes = 1 << 20;

    /// <summary>Governance waits for a quorum for as long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly HttpClient _http = new(addresses.Over(new InvocationHandler
    {
        DaprEndpoint = addresses.Sidecar,
        InnerHandler = HttpHandlers.Direct(TimeSpan.FromSeconds(5)),
    }))
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = MostAnswerBytes,
    };

    /// <param name="path">Below <c>/governance</c>.</param>
    /// <param name="note">A signed act.</param>
    /// <exception cref="HttpRequestException">It is away.</exception>
    /// <exception cref="TimeoutException">It does not answer.</exception>
    public Task<(HttpStatusCode Status, string Body)> PostAsync(string path, string note, CancellationToken cancellationToken) => SendAsync(path, note, cancellationToken);

    /// <inheritdoc cref="PostAsync"/>
    public Task<(HttpStatusCode Status, string Body)> GetAsync(string path, CancellationToken cancellationToken) => SendAsync(path, null, cancellationToken);

    private async Task<(HttpStatusCode Status, string Body)> SendAsync(string path, string? note, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Patience, time, cancellationToken);
        try
        {
            var url = new Uri(Address + path);
            using var response = await (note is null ? _http.GetAsync(url, deadline.Token) : _http.PostAsync(url, new StringContent(note), deadline.Token));
            return (response.StatusCode, await response.Content.ReadAsStringAsync(deadline.Token));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"Governance did not answer within {Patience.TotalSeconds} s.");
        }
    }

    public void Dispose() => _http.Dispose();
}
