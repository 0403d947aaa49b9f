using System.Net;
using System.Net.Sockets;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests;

/// <summary>A router as under <c>mesh serve --host</c>. A second loopback address stands for the network.</summary>
public sealed class NetworkRouter : IAsyncLifetime, IDisposable
{
    /// <summary>macOS has no second loopback address.</summary>
    public const string Host = "127.0.0.2";

    private readonly TemporaryFolder _data = new();
    private RouterHost? _router;

    public ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));
    public string Key { get; private set; } = "";
    internal ScriptedLoop Loop { get; } = new();
    internal RouterHost Router => _router ?? throw new SkipException($"This system has no address {Host}.");
    public Uri Address => new(Router.Urls.Single(url => url.Contains(Host, StringComparison.Ordinal)));

    public async Task InitializeAsync()
    {
        Key = Keys.Add("phone");
        var endpoint = new NetworkEndpoint([IPAddress.Parse(Host)], 0, Keys.FilePath);
        if (MeshPorts.Try(endpoint.Addresses[0], 0) == SocketError.Success)
            _router = await RouterHost.StartAsync(
                Loop, app => app.Services.AddSingleton(endpoint), "--Mesh:GrpcPort=0", $"--Mesh:Data={_data.Path}", RunningClock.Setting);
    }

    /// <param name="route">A method and a path.</param>
    /// <param name="headers">Each as <c>Name: value</c>.</param>
    public async Task<(int Status, string Body)> SendAsync(string route, params string[] headers)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(new(route.Split(' ')[0]), $"{Address}{route.Split(' ')[1][1..]}");
        foreach (var header in headers.Select(line => line.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        using var response = await client.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task DisposeAsync() => _router?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    public void Dispose() => _data.Dispose();
}
