using System.Net;
using Dapr.Client;
using Mesh.Contracts.Requests;
using ServiceDefaults;

namespace Mesh.Features.Apps;

/// <summary>The way to the mesh's other apps, as an HTTP client whose every request goes to the app that is its host.</summary>
public sealed class MeshApps(HttpMessageInvoker client) : IDisposable
{
    public HttpMessageInvoker Client => client;

    /// <summary>By Dapr's invocation, or to the address that the settings give an app; bytes go through as they are.</summary>
    public static MeshApps At(AppAddresses addresses) => new(new HttpMessageInvoker(addresses.Over(new InvocationHandler
    {
        DaprEndpoint = addresses.Sidecar,
        InnerHandler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false, AutomaticDecompression = DecompressionMethods.None, UseCookies = false, UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(5),
        },
    })));

    public void Dispose() => client.Dispose();
}

/// <summary>An app that this router hands requests on to.</summary>
/// <param name="Id">Its Dapr app id.</param>
/// <param name="AwayCode">The error's code while it does not answer.</param>
public sealed record MeshApp(string Id, string AwayCode, string AwayMessage)
{
    public static readonly MeshApp Governance = new("governance", "governance_unavailable",
        "The governance service is unavailable. The mesh keeps serving with its current configuration; `mesh halt --direct` works without governance.");

    public static readonly MeshApp SelfPrompt = new("selfprompt", "selfprompt_unavailable", "The self-improvement agent is unavailable. The mesh keeps serving without it.");

    /// <summary>Addresses under it are the app's own.</summary>
    public string Address { get; } = $"http://{Id}";

    public ApiException Away() => new(ErrorKind.Unavailable, AwayMessage, code: AwayCode) { RetryAfter = TimeSpan.FromSeconds(5) };
}
