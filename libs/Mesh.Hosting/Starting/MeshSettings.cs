using Mesh.Contracts.Settings;
using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Starting;

/// <summary>The <c>Mesh</c> section, from the environment (<c>Mesh__Name</c>) or the command line (<c>--Mesh:Name=value</c>), handed on to every service.</summary>
public sealed class MeshSettings
{
    public const string ModelKey = "Mesh__SelfPrompt__ApiKey", ClientSecretKey = "Mesh__Oidc__ClientSecret";

    public const string PublicUrlKey = NotifyPrefix + "PublicUrl";

    private const string GateKey = "Mesh__GateFile", NotifyPrefix = "Mesh__Notify__", ToolsPrefix = "Mesh__Tools__";

    private readonly Dictionary<string, string> _values;
    private readonly bool _namesGate;

    private MeshSettings(Dictionary<string, string> values)
    {
        ApiKeyOfModel = values.Remove(ModelKey, out var key) && key.Length > 0 ? key : null;
        ClientSecret = values.Remove(ClientSecretKey, out var secret) && secret.Length > 0 ? secret : null;
        Receivers = values.Where(v => v.Key.StartsWith(NotifyPrefix, StringComparison.OrdinalIgnoreCase)).ToDictionary(StringComparer.OrdinalIgnoreCase);
        Tools = values.Where(v => v.Key.StartsWith(ToolsPrefix, StringComparison.OrdinalIgnoreCase)).ToDictionary();
        foreach (var name in Receivers.Keys.Concat(Tools.Keys))
            values.Remove(name);
        (_values, _namesGate) = (values, values.ContainsKey(GateKey));
    }

    /// <summary>For the one service that asks another model: handed to no other, and shown nowhere.</summary>
    public string? ApiKeyOfModel { get; }

    /// <summary>Of the company's sign-in: handed only to the router, and shown nowhere.</summary>
    public string? ClientSecret { get; }

    /// <summary>The variables <c>Mesh__Notify__*</c>, which hold secrets: handed only to governance, and shown nowhere.</summary>
    public Dictionary<string, string> Receivers { get; }

    /// <summary>The variables <c>Mesh__Tools__*</c>, which hold secrets: handed only to the router, and shown nowhere.</summary>
    public Dictionary<string, string> Tools { get; }

    /// <summary>Where the router listens on loopback.</summary>
    public int Port { get; private init; }

    /// <summary>Where it serves gRPC; null: a free port.</summary>
    public int? GrpcPort { get; private init; }

    /// <summary>Where the first worker takes in machines that join, and the next worker one port above.</summary>
    public int GatewayPort { get; private init; }

    /// <summary>Whether people govern this mesh: unless a setting says no.</summary>
    public bool IsGoverned => string.Equals(_values["Mesh__Governance__Enabled"], "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the mesh looks for what it could do better; it can only where people govern it.</summary>
    public bool ImprovesItself => IsGoverned && string.Equals(_values["Mesh__SelfPrompt__Enabled"], "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>The folder of everything kept.</summary>
    public string Data => _values["Mesh__Data"];

    /// <summary>GGUF files, folders of them, catalogue files, names of the hub's models, or the models of Ollama or LM Studio, separated by ';'.</summary>
    public string Models
    {
        get => _values["Mesh__Models"];
        set => _values["Mesh__Models"] = value;
    }

    /// <summary>The file of API keys of a locked mesh. Null: it is not locked.</summary>
    public string? KeysFile => _values.GetValueOrDefault("Mesh__ApiKeysFile") is { } file && !string.IsNullOrWhiteSpace(file) ? file : null;

    /// <summary>The trained gate; null or empty: none.</summary>
    public string? GateFile => _values.GetValueOrDefault(GateKey);

    /// <exception cref="StartException">Mesh__Port or Mesh__GrpcPort is no port, or a setting has its old name.</exception>
    public static MeshSettings Read(IConfiguration configuration, string repository)
    {
        try
        {
            RenamedSettings.Refuse(setting => configuration[setting]);
        }
        catch (SettingException renamed)
        {
            throw new StartException(renamed.Message);
        }
        var values = configuration.GetSection("Mesh").AsEnumerable(makePathsRelative: true)
            .Where(v => v.Value is not null).ToDictionary(v => "Mesh__" + v.Key.Replace(":", "__"), v => v.Value!, StringComparer.OrdinalIgnoreCase);
        // Services run in other folders than the one where the command was typed.
        foreach (var (setting, path) in PathSettings.Resolve(GivenPath.Here, setting => configuration[setting]))
            values[setting.Replace(":", "__")] = path;
        if (string.IsNullOrEmpty(values.GetValueOrDefault("Mesh__Models")))
            values["Mesh__Models"] = Path.Combine(repository, "models");
        if (string.IsNullOrEmpty(values.GetValueOrDefault("Mesh__Data")))
            values["Mesh__Data"] = Installation.DataOf(repository);
        // The router then asks everybody for a credential, so governance and the agent must make their own keys.
        if (values.GetValueOrDefault("Mesh__Oidc__Authority") is { Length: > 0 } && string.IsNullOrEmpty(values.GetValueOrDefault("Mesh__ApiKeysFile")))
            values["Mesh__ApiKeysFile"] = Path.Combine(values["Mesh__Data"], "api-keys");
        // One word for what router and workers each have to do.
        if (string.Equals(values.GetValueOrDefault("Mesh__Deterministic"), "true", StringComparison.OrdinalIgnoreCase))
            values["Mesh__Ensemble__Deterministic"] = values["Mesh__Inference__Deterministic"] = "true";
        // Whatever a host starts runs here.
        values.TryAdd("Mesh__OwnWorkers", "true");
        values.TryAdd("Mesh__Governance__Enabled", "true");
        // The first start makes a mesh of its own, with members whose keys lie in the data folder.
        values.TryAdd("Mesh__Governance__Development", "true");
        // A mesh that nobody asks could judge no canary.
        values.TryAdd("Mesh__Governance__Service__Probes", "40");
        // The mesh looks at itself once an hour; what it finds, people decide.
        values.TryAdd("Mesh__SelfPrompt__Enabled", values["Mesh__Governance__Enabled"]);
        var ports = ReadPorts(configuration);
        var settings = new MeshSettings(values) { Port = ports.Router, GrpcPort = ports.Grpc, GatewayPort = ports.Gateway };
        if (settings.Receivers.Count > 0 && string.IsNullOrEmpty(settings.Receivers.GetValueOrDefault(PublicUrlKey)))
            settings.Receivers[PublicUrlKey] = $"http://127.0.0.1:{ports.Router}";
        settings.CheckLan();
        settings.OfferGate(Path.Combine(repository, "models"));
        return settings;
    }

    private void CheckLan()
    {
        if (_values.GetValueOrDefault("Mesh__Lan") is not { Length: > 0 } value)
            return;
        if (!bool.TryParse(value, out var isOn))
            throw new StartException($"Mesh__Lan is '{value}'; it must be true or false.");
        if (isOn && !IsGoverned)
            throw new StartException("--lan needs governance, because an admin confirms each machine. Remove Mesh__Governance__Enabled=false.");
    }

    private static MeshPorts ReadPorts(IConfiguration configuration)
    {
        try
        {
            return MeshPorts.Read(setting => configuration[setting]);
        }
        catch (SettingException fault)
        {
            throw new StartException(fault.Message);
        }
    }

    /// <summary>Takes the gate that lies beside the models of a folder, unless a setting names one, or none.</summary>
    public void OfferGate(string folder)
    {
        if (!_namesGate && Path.Combine(folder, "gate.json") is var gate && File.Exists(gate))
            _values[GateKey] = gate;
    }

    /// <summary>The environment variables of a service.</summary>
    /// <param name="instance">Its name.</param>
    /// <param name="worker">Of a worker, from 0. Each is a gateway at the next port, also where <c>Mesh__Gateway__Host</c> names the port that machines dial.</param>
    public Dictionary<string, string> VariablesOf(string instance, int? worker = null)
    {
        const string Host = "Mesh__Gateway__Host";
        var variables = new Dictionary<string, string>(_values, StringComparer.OrdinalIgnoreCase) { ["Mesh__Instance"] = instance };
        foreach (var (name, path) in HubSettings.FullPaths(Environment.GetEnvironmentVariable))
            variables[name] = path;
        if (ModelStores.OllamaFolder(Environment.GetEnvironmentVariable) is { } ollama)
            variables[ModelStores.OllamaVariable] = ollama;
        variables.TryAdd("Mesh__Inference__CoresFile", Path.Combine(Data, "cores"));
        if (worker is not { } index)
            return variables;
        variables["Mesh__Gateway__Port"] = $"{GatewayPort + index}";
        if (_values.GetValueOrDefault(Host) is { } host && host.LastIndexOf(':') is > 0 and var colon && ushort.TryParse(host[(colon + 1)..], out var port))
            variables[Host] = $"{host[..colon]}:{port + index}";
        return variables;
    }
}
