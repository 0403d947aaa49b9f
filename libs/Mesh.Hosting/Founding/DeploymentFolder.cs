using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Hosting.Keys;
using Mesh.Ledger.Signing;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;

namespace Mesh.Hosting.Founding;

/// <summary>
/// The folder of <c>mesh init --for</c>, with a file for each secret. No file is ever replaced. The genesis is written last,
/// so a run that was cut off goes on. Once there is a genesis, a missing secret is an error, because a running mesh may depend on it.
/// </summary>
public sealed partial class DeploymentFolder(string folder)
{
    public const string FirstApiKey = "api-key";
    private const string Agent = "agent", Routers = "routers", DefaultFleet = "gpu";

    private static readonly (string Name, NodeKind Kind)[] Witnesses =
        [("governance", NodeKind.Governance), ("worker-1", NodeKind.Worker), ("worker-2", NodeKind.Worker)];

    private static readonly (string Name, ApiKeyRole Role)[] Services =
        [("governance", ApiKeyRole.User), ("selfprompt", ApiKeyRole.Admin), ("scaler", ApiKeyRole.User)];

    private static readonly (string Value, string File)[] Tokens =
        [("daprToken", "dapr"), ("appToken", "app"), ("redisPassword", "redis"), ("postgresPassword", "postgres")];

    /// <summary>The chart's other workloads and labels.</summary>
    private static readonly string[] Taken =
        [Routers, "router", "worker", "worker-1", "worker-2", "governance", "selfprompt", "redis", "postgres", "dapr", "mesh", "gateway", "witnesses"];

    /// <summary>What a first run writes after the folder <c>tokens</c>, for any platform.</summary>
    private static readonly string[] Written =
        ["log.key", "agent.key", "nodes", "fleets", FirstApiKey, "api-keys", "values.json", "main.bicep", "main.parameters.json"];

    private readonly Dictionary<string, SigningKey> _unsaved = [];
    private bool _isFounded;

    /// <param name="people">The mesh's name, members and policy.</param>
    /// <param name="fleets">Names of fleets of workers, beside those that the folder has.</param>
    /// <param name="check">Throws if a new mesh could not be governed. No key is saved before it.</param>
    /// <exception cref="ToolException">The folder belongs to another mesh, or lacks a secret.</exception>
    public PreparedDeployment Prepare(MeshConfiguration people, string[] fleets, Action<MeshConfiguration> check)
    {
        if (people.Members.Any(member => member.Name == Agent))
            throw ToolException.Usage($"The member '{Agent}' is the mesh's own agent, and --for makes its key. Leave it out.");
        var kept = GenesisFile.Read(PathOf("genesis.json"));
        _isFounded = kept is not null;
        if (kept is null && !Directory.Exists(PathOf("tokens")) && Array.Find(Written, name => Path.Exists(PathOf(name))) is { } foreign)
            throw ToolException.Usage($"{PathOf(foreign)} already exists, and `mesh init --for` did not make it. Name a new folder.");
        var workers = WorkerFleets(fleets);
        var configuration = people with
        {
            Members = [.. people.Members, new(Agent, KeyOf(Agent, "agent.key").Text, [Role.Deployer])],
            Nodes = [.. Witnesses.Select(w => new MeshNode(w.Name, KeyOf(w.Name, $"nodes/{w.Name}.key").As(KeyKind.Cosignature).Text, w.Kind))],
            Fleets =
            [
                FleetOf(Routers, NodeKind.Router, mayBeNew: false),
                .. workers.Select(name => FleetOf(name, NodeKind.Worker, mayBeNew: fleets.Contains(name))),
            ],
        };
        check(configuration);
        var genesis = new GenesisDocument(people.Mesh, KeyOf(GenesisDocument.OriginOf(kept?.Mesh ?? people.Mesh), "log.key").Text, configuration);
        if (kept is not null && kept.ToJson() != (genesis with { Configuration = configuration with { Fleets = kept.Configuration.Fleets } }).ToJson())
            throw ToolException.Usage($"{PathOf("genesis.json")} has another name, policy, members or keys. A genesis never changes: "
                + "repeat the first command, and change the mesh by votes. For another mesh, name another folder.");
        var secrets = Save(workers);
        if (kept is null)
            GenesisFile.Write(PathOf("genesis.json"), genesis);
        var admitted = (kept ?? genesis).Configuration.Fleets!.SelectMany(fleet => fleet.Keys);
        return new(kept ?? genesis, secrets, workers, [.. configuration.Fleets.SelectMany(fleet => fleet.Keys).Except(admitted)]);
    }

    private string[] WorkerFleets(string[] named)
    {
        if (named.FirstOrDefault(name => !FleetName().IsMatch(name) || Taken.Contains(name)) is not null)
            throw ToolException.Usage("With --for, --fleet takes a name of up to 32 lower-case letters, digits and '-', such as `a100`. "
                + $"These are taken: {string.Join(", ", Taken)}.");
        var kept = Directory.Exists(PathOf("fleets")) ? Directory.GetFiles(PathOf("fleets"), "*.key") : [];
        string[] all =
            [.. kept.Select(file => Path.GetFileNameWithoutExtension(file)).Where(name => name != Routers).Union(named).Order(StringComparer.Ordinal)];
        return all.Length > 0 ? all : [DefaultFleet];
    }

    private Fleet FleetOf(string name, NodeKind role, bool mayBeNew) =>
        new(name, role, [KeyOf(name, $"fleets/{name}.key", mayBeNew).Text], DataFormat.Current);

    private VerifierKey KeyOf(string name, string file, bool mayBeNew = false)
    {
        if (!File.Exists(PathOf(file)))
            return (_unsaved[file] = _isFounded && !mayBeNew ? throw Missing(file) : Keyring.Make(name)).Verifier;
        using var key = Keyring.LoadOrMake(name, PathOf(file), isDryRun: true);
        return key.Verifier;
    }

    private JsonObject Save(string[] workers)
    {
        // A folder with other files keeps its rights, and each secret is for its owner alone anyway.
        if (!Directory.Exists(folder) || !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            OwnerOnly.MakeFolder(folder);
            // People run this in a checkout.
            DurableFile.Write(PathOf(".gitignore"), "*\n"u8);
        }
        Directory.CreateDirectory(PathOf("tokens"));
        foreach (var (file, key) in _unsaved)
            using (key)
                Keyring.Save(key, PathOf(file));
        var apiKeys = ObjectOf(Services.Select(service => (service.Name, ApiKey(service.Name, service.Role, $"tokens/{service.Name}"))));
        if (!_isFounded)
            ApiKey("admin", ApiKeyRole.Admin, FirstApiKey);
        var secrets = ObjectOf(Tokens.Select(token => (token.Value, Token($"tokens/{token.File}"))));
        secrets["logKey"] = Read("log.key");
        secrets["agentKey"] = Read("agent.key");
        secrets["nodeKeys"] = ObjectOf(Witnesses.Select(witness => (witness.Name, Read($"nodes/{witness.Name}.key"))));
        secrets["fleetKeys"] = ObjectOf(workers.Prepend(Routers).Select(name => (name, Read($"fleets/{name}.key"))));
        secrets["apiKeys"] = apiKeys;
        secrets["apiKeysFile"] = Read("api-keys").ReplaceLineEndings("\n") + "\n";
        return secrets;
    }

    private string ApiKey(string name, ApiKeyRole role, string file) =>
        _isFounded ? Read(file) : new OwnApiKey(name, PathOf(file), PathOf("api-keys"), role).Read(out _);

    private string Token(string file)
    {
        if (!_isFounded && !File.Exists(PathOf(file)))
            DurableFile.Write(PathOf(file), Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(64, lowercase: true) + "\n"));
        return Read(file);
    }

    private string Read(string file) =>
        File.Exists(PathOf(file)) && TextFile.Read(PathOf(file)).Trim() is { Length: > 0 } text ? text : throw Missing(file);

    private ToolException Missing(string file) => ToolException.Usage($"{PathOf(file)} is missing or empty, but the folder has a genesis. "
        + "Restore the file from your backup. If `mesh init` made that genesis without --for, name a new folder.");

    private string PathOf(string file) => Path.GetFullPath(file, folder);

    private static JsonObject ObjectOf(IEnumerable<(string Name, string Value)> pairs) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Name, (JsonNode?)pair.Value)));

    [GeneratedRegex(@"^[a-z]([a-z0-9-]{0,30}[a-z0-9])?\z")]
    private static partial Regex FleetName();
}
