using Mesh.Accounts.Keys;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace Router.Api.Tests.Clients;

/// <summary>A router over two embedded experts that asks for keys, and each script's checks, run once.</summary>
public sealed class NpmClients : IAsyncLifetime
{
    private readonly Dictionary<string, (Dictionary<string, string?>, string)> _runs = [];
    private readonly TemporaryKeys _keys = new();
    private NpmPackages? _packages;
    private RouterHost? _router;

    /// <summary>Why they cannot run here, or null.</summary>
    public string? Missing { get; private set; }

    public async Task InitializeAsync()
    {
        (_packages, Missing) = await NpmScript.FindPackagesAsync();
        if (_packages is not null)
            _router = await RouterHost.StartRealAsync(["arithmetic", "generalist"], $"--{ApiKeys.FileSetting}={_keys.File}", "--Mesh:GrpcPort=0");
    }

    /// <returns>Each check and what went wrong with it, if anything; all that the script wrote.</returns>
    public async Task<(Dictionary<string, string?> Results, string Output)> RunAsync(string script)
    {
        if (_runs.TryGetValue(script, out var known))
            return known;
        return _runs[script] = await NpmScript.RunAsync(_packages!, script, ("MESH_URL", _router!.Address.GetLeftPart(UriPartial.Authority)), ("MESH_KEY", _keys.Key),
            ("MESH_GRPC", _router.GrpcAddress.Authority), ("MESH_PROTO", Path.Combine(Checkout.Root, "Router.Api", "Protocols", "Grpc", "mesh_llm.proto")));
    }

    public async Task DisposeAsync()
    {
        if (_router is not null)
            await _router.DisposeAsync();
        _keys.Dispose();
    }
}
