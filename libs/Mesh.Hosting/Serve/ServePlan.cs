using Mesh.Hosting.Starting;
using Mesh.Hosting.Terminal;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve;

/// <summary>A service and the ports between it and the sidecar.</summary>
/// <param name="Worker">Of a worker, from 0.</param>
internal sealed record ServeApp(string Name, string AppId, int Port, int SidecarHttp, int SidecarGrpc, int? Worker)
{
    public string Address => $"http://127.0.0.1:{Port}";
}

/// <summary>The services of <c>mesh serve</c> and their settings. They have AppHost's names, because a data folder keeps each node's key under its name.</summary>
internal sealed class ServePlan
{
    private readonly MeshSettings _mesh;
    private readonly IConfiguration _configuration;
    private readonly string _root;

    /// <param name="root">The checkout or the installation.</param>
    /// <exception cref="StartException">A port is taken, or the data are of a later version.</exception>
    public ServePlan(MeshSettings mesh, IConfiguration configuration, string root, PrivatePorts ports, Action<string> checkSidecarData)
    {
        (_mesh, _configuration, _root) = (mesh, configuration, root);
        Check(checkSidecarData);
        GrpcPort = mesh.GrpcPort ?? ports.Take();
        Router = App("router", "router", port: mesh.Port);
        Workers = [App("worker-1", "expert-worker", worker: 0), App("worker-2", "expert-worker", worker: 1)];
        Governance = mesh.IsGoverned ? App("governance", "governance") : null;
        Agent = mesh.ImprovesItself ? App("selfprompt", "selfprompt") : null;
        HasReplicas = ModelCatalog.Read(mesh.Models, Environment.CurrentDirectory).Any(spec => spec.Replicas > 1);
        RunnerPorts = HasReplicas ? [ports.Take(), ports.Take()] : [ports.Take()];
        ports.HandOver();

        ServeApp App(string name, string appId, int? port = null, int? worker = null) => new(name, appId, port ?? ports.Take(), ports.Take(), ports.Take(), worker);
    }

    public int GrpcPort { get; }

    public ServeApp Router { get; }

    /// <summary>The second runs no models, unless the catalogue asks for replicas. It is a witness of the ledger, and a gateway that outlives a crash of the first.</summary>
    public ServeApp[] Workers { get; }

    public ServeApp? Governance { get; }

    public ServeApp? Agent { get; }

    public bool HasReplicas { get; }

    /// <summary>False: the user wants models to run only on other machines.</summary>
    public bool HostsExperts => !bool.TryParse(_configuration["Mesh:Worker:HostsExperts"], out var hosts) || hosts;

    /// <summary>Of the workers that run in a child.</summary>
    public int[] RunnerPorts { get; }

    public ServeApp[] Apps => [.. new[] { Router, Workers[0], Workers[1], Governance, Agent }.OfType<ServeApp>()];

    public string[] SidecarArguments =>
    [
        "--state-dir", SidecarFolder, "--resources-path", Path.Combine(_root, "components", "local"), "--max-body-size", "16Mi",
        .. Apps.SelectMany(app => new[]
        {
            "--", "--app-id", app.AppId, "--app-port", $"{app.Port}", "--dapr-http-port", $"{app.SidecarHttp}", "--dapr-grpc-port", $"{app.SidecarGrpc}",
        }),
    ];

    private string SidecarFolder => Path.Combine(_mesh.Data, "dapr");

    /// <summary>As environment variables.</summary>
    public Dictionary<string, string> VariablesOf(ServeApp app)
    {
        var variables = _mesh.VariablesOf(app.Name, app.Worker);
        foreach (var (name, level) in Verbosity.LogLevels(_configuration))
            variables[name] = level;
        variables["ASPNETCORE_URLS"] = variables["URLS"] = app.Address;
        variables["OTEL_SERVICE_NAME"] = app.Name;
        (variables["DAPR_HTTP_PORT"], variables["DAPR_HTTP_ENDPOINT"]) = ($"{app.SidecarHttp}", $"http://127.0.0.1:{app.SidecarHttp}");
        (variables["DAPR_GRPC_PORT"], variables["DAPR_GRPC_ENDPOINT"]) = ($"{app.SidecarGrpc}", $"http://127.0.0.1:{app.SidecarGrpc}");
        if (app == Router)
            variables["Mesh__GrpcPort"] = $"{GrpcPort}";
        if (app == Router && _mesh.ClientSecret is { } secret)
            variables[MeshSettings.ClientSecretKey] = secret;
        if (app == Router)
            foreach (var (name, value) in _mesh.Tools)
                variables[name] = value;
        if (app.Worker is not null)
            variables["Mesh__StreamPort"] = "0";
        // Everybody who may tell the others of a halt, or asks them to witness the ledger. Gateways bring doors' requests to the router.
        if (Governance is not null && app != Agent)
            variables["Mesh__Governance__NodeUrls"] = string.Concat(Apps.Where(node => node != Agent).Select(node => $"{node.Name}={node.Address};"));
        // No driver is loaded into the router's process.
        if (app == Workers[1] && !HasReplicas)
            (variables["Mesh__Worker__HostsExperts"], variables["Mesh__Gpu"]) = ("false", "off");
        if (app == Governance)
            foreach (var (name, value) in _mesh.Receivers)
                variables[name] = value;
        if (app == Agent)
            (variables["Mesh__SelfPrompt__Router"], variables[MeshSettings.ModelKey]) = (Router.Address, _mesh.ApiKeyOfModel ?? "");
        variables.TryAdd("Mesh__Inference__PromptCacheFolder", PathSettings.PromptCacheIn(_mesh.Data));
        return variables;
    }

    private void Check(Action<string> checkSidecarData)
    {
        if (_configuration["Mesh:Sidecar"] is { Length: > 0 } sidecar && !sidecar.Equals("embedded", StringComparison.OrdinalIgnoreCase))
            throw new StartException($"Mesh__Sidecar is '{sidecar}', but `mesh serve` has only the embedded sidecar. Remove the setting, or start the mesh with AppHost.");
        MeshStart.CheckPort(_mesh.Port, "'router' (endpoint 'http')");
        if (_mesh.GrpcPort is { } grpc)
            MeshStart.CheckPort(grpc, "'router' (endpoint 'grpc')");
        try
        {
            checkSidecarData(SidecarFolder);
        }
        catch (FormatException fault)
        {
            throw new StartException(fault.Message);
        }
    }
}
