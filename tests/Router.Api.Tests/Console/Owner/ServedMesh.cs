using System.Net;
using Mesh.Contracts;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Console.Owner;

/// <summary>A real mesh that requires API keys. The first <c>mesh open</c> starts it. A second loopback address is its network.</summary>
public sealed class ServedMesh : IAsyncLifetime, IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static readonly DirectoryInfo Build = new(AppContext.BaseDirectory);
    private static readonly string Tool = Path.Combine(Checkout.Root, "tools", "mesh", "bin", Build.Parent!.Name, Build.Name, "mesh.dll");

    private readonly TemporaryFolder _data = new();
    private readonly int[] _ports = Ports.Free(4);

    public ServedMesh()
    {
        var keys = new ApiKeyFile(Path.Combine(Data, "api-keys"));
        Variables = new()
        {
            ["Mesh__Data"] = Data,
            ["Mesh__Port"] = $"{_ports[0]}",
            ["Mesh__GrpcPort"] = $"{_ports[1]}",
            ["Mesh__Gateway__Address"] = "127.0.0.1",
            ["Mesh__Gateway__Port"] = $"{_ports[2]}",
            ["Mesh__Host"] = NetworkRouter.Host,
            ["Mesh__Models"] = string.Join(';', ((string[])["generalist", "arithmetic", "code"]).Select(Checkout.Model)),
            ["Mesh__ApiKeysFile"] = keys.FilePath,
            ["MESH_API_KEY"] = keys.Add("terminal"),
        };
    }

    public StandInHub Hub { get; private set; } = null!;

    public string Data => _data.Path;
    public Dictionary<string, string> Variables { get; }
    public Uri Address => new($"http://127.0.0.1:{_ports[0]}/");

    public async Task<Uri> LinkAsync() =>
        new((await RunAsync("open", "--print")).Split('\n').Single(line => line.StartsWith("http", StringComparison.Ordinal)));

    /// <summary>A gateway that is closed to the network refuses a knock before it reads it.</summary>
    public async Task<bool> TakesKnocksAsync()
    {
        using var client = new HttpClient(new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true });
        client.DefaultRequestHeaders.Add(MeshProtocol.Header, MeshProtocol.Text);
        using var answer = await client.PostAsync($"https://127.0.0.1:{_ports[2]}/knocks", null);
        return answer.StatusCode == HttpStatusCode.BadRequest;
    }

    public ChildProcess Join(string name, string data) => new("dotnet",
        [Tool, "join", $"127.0.0.1:{_ports[2]}", "--name", name, "--models", Checkout.Model("code")], data, [new("Mesh__Data", data)], false);

    /// <returns>All that the command said.</returns>
    public async Task<string> RunAsync(params string[] words)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), $"This system has no address {NetworkRouter.Host}.");
        await using var tool = new ChildProcess("dotnet", [Tool, .. words], Data, Variables, comesBack: false);
        await Eventually.HoldsAsync(() => tool.ExitCode is not null, $"mesh {words[0]} ends", Limit);
        var said = string.Join('\n', tool.Lines);
        Assert.True(tool.ExitCode == 0, said);
        return said;
    }

    public async Task InitializeAsync()
    {
        Hub = await StandInHub.StartAsync();
        (Variables["HF_ENDPOINT"], Variables["HF_HOME"]) = (Hub.Url, Path.Combine(Data, "downloads"));
    }

    public async Task DisposeAsync()
    {
        if (OperatingSystem.IsLinux())
            await RunAsync("down");
        await Hub.DisposeAsync();
    }

    public void Dispose() => _data.Dispose();
}
