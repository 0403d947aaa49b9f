using Mesh.Contracts.Settings;
using Microsoft.Extensions.Configuration;

namespace ServiceDefaults;

/// <summary>
/// Apps that are asked at an address of their own, <c>Mesh:Apps:ID</c>, and not by Dapr's invocation: where their sidecars do not know each other, as on Azure Container Apps.
/// They are shown what their sidecars would show: <c>Mesh:AppsToken</c>, or this app's own <c>APP_API_TOKEN</c> where all have the same.
/// </summary>
public sealed class AppAddresses
{
    internal const string Section = "Mesh:Apps";
    private const string TokenSetting = "Mesh:AppsToken";
    private readonly Dictionary<string, Uri> _addresses;
    private readonly string? _token;

    /// <exception cref="SettingException">An address is none.</exception>
    public AppAddresses(IConfiguration configuration)
    {
        Sidecar = SidecarHttp.EndpointOf(configuration);
        _token = configuration[TokenSetting] is { Length: > 0 } token ? token : configuration[SidecarToken.Setting];
        _addresses = configuration.GetSection(Section).GetChildren().Where(app => app.Value is { Length: > 0 })
            .ToDictionary(app => app.Key, app => Parse(app.Key, app.Value!), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The HTTP address of this app's sidecar. Dapr's own default is the process's, which several apps may share.</summary>
    public string Sidecar { get; }

    /// <param name="invocation">Dapr's, for requests whose host is the id of an app without an address; what lies under it brings the others.</param>
    public HttpMessageHandler Over(DelegatingHandler invocation) => _addresses.Count > 0 ? new Handler(this, invocation) : invocation;

    private static Uri Parse(string app, string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" && uri.PathAndQuery == "/"
            ? uri : throw new SettingException($"Mesh__Apps__{app} is '{address}'; it must be an address such as http://{app}:8080, without a path.");

    private sealed class Handler(AppAddresses apps, DelegatingHandler invocation) : DelegatingHandler(invocation)
    {
        private readonly HttpMessageInvoker _direct = new(invocation.InnerHandler!, disposeHandler: false);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!apps._addresses.TryGetValue(request.RequestUri!.Host, out var address))
                return base.SendAsync(request, cancellationToken);
            request.RequestUri = new(address, request.RequestUri.PathAndQuery);
            request.Headers.Remove(SidecarToken.Header);
            if (apps._token is { Length: > 0 } token)
                request.Headers.Add(SidecarToken.Header, token);
            return _direct.SendAsync(request, cancellationToken);
        }
    }
}
