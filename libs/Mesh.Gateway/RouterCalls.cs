using System.Text.Json;
using Dapr.Client;
using Mesh.Contracts.Experts;
using Mesh.Platform.Network;
using ServiceDefaults;

namespace Mesh.Gateway;

/// <summary>A router, through this worker's sidecar or at the address that the settings give it.</summary>
internal sealed class RouterCalls(AppAddresses addresses) : IDisposable
{
    private readonly HttpClient _http = new(addresses.Over(new InvocationHandler
    {
        DaprEndpoint = addresses.Sidecar,
        InnerHandler = HttpHandlers.Direct(),
    }))
    {
        BaseAddress = new($"http://{NeedsContract.AppId}"),
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = 16 << 20,
    };

    /// <summary>Null: no router answers.</summary>
    /// <param name="path">Of <see cref="NeedsContract"/>.</param>
    public async Task<T?> AskAsync<T>(string path, CancellationToken cancellationToken) where T : class
    {
        try
        {
            return await _http.GetFromJsonAsync<T>(new Uri(path, UriKind.Relative), cancellationToken);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();
}
