using Mesh.Accounts.SignIn;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Store;

namespace Mesh.Accounts.Keys;

/// <summary>
/// The keys that open the API, of an <see cref="ApiKeyFile"/>. The file is read again when it changes; one that is missing or malformed then opens for nobody.
/// A key that people revoked opens nothing, whatever the file says. Several routers also have the <see cref="SharedKeys"/>.
/// </summary>
public sealed partial class ApiKeys
{
    public const string FileSetting = "Mesh:ApiKeysFile";
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    private readonly string _file;
    private readonly bool _needsKey;
    private readonly IMeshNode _node;
    private readonly TimeProvider _time;
    private readonly ILogger<ApiKeys> _log;
    private readonly SharedKeys? _shared;
    private volatile Snapshot _snapshot = new([], default, null);
    private volatile Listed? _listed;

    /// <exception cref="SettingException">The file cannot be read, is malformed or holds no key.</exception>
    public ApiKeys(
        IConfiguration configuration, IMeshNode node, TimeProvider time, ILogger<ApiKeys> log, NetworkEndpoint? network = null, SharedKeys? shared = null)
    {
        _shared = shared;
        var (isNamed, hasSignIn) = (!string.IsNullOrWhiteSpace(configuration[FileSetting]), OidcOptions.IsSet(configuration));
        (Required, _needsKey) = (isNamed || hasSignIn, isNamed && !hasSignIn);
        (AreInUse, _node, _time, _log) = (Required || network is not null, node, time, log);
        _file = (isNamed ? configuration[FileSetting] : network?.KeysFile) ?? Path.Combine(GovernanceOptions.DataFolder(configuration), "api-keys");
        Store = new(_file);
        // A mesh for this computer alone reads the file when it first needs it, and starts also if that is damaged.
        if (!AreInUse)
            return;
        try
        {
            _snapshot = Load(_file);
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new SettingException($"Mesh__ApiKeysFile: {fault.Message}", fault);
        }
        var note = Path.Combine(GovernanceOptions.DataFolder(configuration), "nodes", node.Name, "first-keys");
        NotedFirst = FirstKeys.ReadOrNote(note, _snapshot.Keys.Values);
        First = SharedDatabase.IsSet(configuration) ? [] : NotedFirst;
    }

    /// <summary>True when all callers must show a key or a sign-in, also those on localhost.</summary>
    public bool Required { get; }

    /// <summary>True when at least the callers on the network must.</summary>
    public bool AreInUse { get; }

    public ApiKeyFile Store { get; }

    /// <summary>The <see cref="FirstKeys"/> of this router's folder.</summary>
    public HashSet<string> NotedFirst { get; } = [];

    /// <summary>Those that count. Among several routers, none until <see cref="SharedFirstKeys"/> has read them.</summary>
    public HashSet<string> First { private get; set; } = [];

    /// <summary>Applies a change to <see cref="Store"/> at once.</summary>
    public void Reload() => _snapshot = Load(Store.FilePath);

    /// <summary>Null when it opens nothing.</summary>
    public ApiKey? Find(string key)
    {
        if (key.Length is 0 or > 512)
            return null;
        var hash = ApiKeyFile.HashOf(key);
        // A key that was made a moment ago works at once.
        var known = Current().Keys.GetValueOrDefault(hash) ?? (ApiKeyFile.IsKey(key) ? Current(isUrgent: true).Keys.GetValueOrDefault(hash) : null);
        known = _shared is null ? known : _shared.Find(hash, known);
        return known is not null && _node.Configuration?.Security?.IsRevoked(known.Name) != true ? known : null;
    }

    public Caller CallerOf(ApiKey key) => CallerOf([key.UserId]);

    /// <param name="ids">Of one user, the present one first.</param>
    public Caller CallerOf(IReadOnlyList<string> ids) => new(ids[0])
    {
        Ids = ids,
        OldNames = [.. ids.Where(id => First.Contains(id) || id.StartsWith(Caller.NameOfMachine(""), StringComparison.Ordinal)).Select(Caller.NameOf)],
    };

    /// <summary>The same list until a key changes.</summary>
    public IReadOnlyList<ApiKey> List()
    {
        var (inFile, stored) = (Current().Keys, _shared?.Stored);
        if (_listed is not { } listed || listed.InFile != inFile || !ReferenceEquals(listed.Stored, stored))
            _listed = listed = new(inFile, stored, [.. stored?.ApplyTo(inFile.Values) ?? inFile.Values]);
        return listed.Keys;
    }

    private Snapshot Current(bool isUrgent = false)
    {
        var snapshot = _snapshot;
        if (snapshot.ReadAt is { } readAt && _time.GetElapsedTime(readAt) < Recheck && (!isUrgent || snapshot.HasFailed))
            return snapshot;
        try
        {
            snapshot = FileVersion.Of(_file) == snapshot.Version ? snapshot with { ReadAt = _time.GetTimestamp() } : Load(_file);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            LogUnreadable(e, _file);
            snapshot = new([], default, _time.GetTimestamp(), HasFailed: true);
        }
        return _snapshot = snapshot;
    }

    private Snapshot Load(string file)
    {
        var version = FileVersion.Of(file);
        var keys = new Dictionary<string, ApiKey>();
        foreach (var key in new ApiKeyFile(file).List())
            keys[key.Hash] = key;
        return keys.Count > 0 || !_needsKey ? new(keys, version, _time.GetTimestamp())
            : throw new InvalidDataException($"{file} contains no keys. Create one with: keys add NAME --file {file}");
    }

    private sealed record Snapshot(Dictionary<string, ApiKey> Keys, FileVersion Version, long? ReadAt, bool HasFailed = false);

    private sealed record Listed(Dictionary<string, ApiKey> InFile, StoredKeys? Stored, ApiKey[] Keys);

    [LoggerMessage(LogLevel.Error, "Cannot read the API key file {File}; all keys are refused until it is readable")]
    private partial void LogUnreadable(Exception e, string file);
}
