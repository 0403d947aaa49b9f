using System.CommandLine;
using Mesh.Governance.Http.Genesis;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Client;

/// <summary>Where the mesh is, and how results are written: options of every verb of governance.</summary>
internal sealed class MeshOptions
{
    public const string DefaultUrl = "http://127.0.0.1:8080", ApiKeyName = "--api-key";

    public static readonly string DefaultData = Installation.Data ?? ".mesh";

    private readonly Terminal _terminal;
    private readonly Option<string?> _url = new("--url") { Description = $"Router address. Default: MESH_URL, else the data folder's router, else {DefaultUrl}." };
    private readonly Option<string?> _apiKey = new(ApiKeyName) { Description = "API key. Default: MESH_API_KEY." };
    private readonly Option<string?> _data = DataOption();
    private readonly Option<bool> _json = new("--json") { Description = "Print only JSON." };

    public MeshOptions(Command command, Terminal terminal, bool hasJson = true)
    {
        _terminal = terminal;
        foreach (var option in new Option[] { _url, _apiKey, _data })
            command.Options.Add(option);
        if (hasJson)
            command.Options.Add(_json);
    }

    /// <summary>False for a command that works on a stopped mesh's folder: it must not take another one because a mesh runs there.</summary>
    public bool FindsRunningMesh { get; init; } = true;

    /// <inheritdoc cref="GovernanceClient.ChecksProtocol"/>
    public bool ChecksProtocol { get; init; } = true;

    public static Option<string?> DataOption() => new("--data") { Description = $"Data folder. Default: Mesh__Data, else the running mesh's, else {DefaultData}." };

    public bool IsJson(ParseResult arguments) => arguments.GetValue(_json);

    /// <summary>Who can be asked: nobody while JSON is written.</summary>
    public bool IsInteractive(ParseResult arguments) => _terminal.IsInteractive && !IsJson(arguments);

    public string Data(ParseResult arguments) =>
        FindsRunningMesh ? RunningDataOf(_terminal.Variable, arguments.GetValue(_data)) : DataOf(_terminal, arguments.GetValue(_data));

    public bool NamesData(ParseResult arguments) => NamedData(_terminal.Variable, arguments.GetValue(_data)) is not null;

    /// <summary>As <see cref="DataOf"/>, but where no folder is named, one with a running mesh goes first.</summary>
    public static string RunningDataOf(Func<string, string?> variable, string? given) =>
        NamedData(variable, given) ?? RunningMesh.Find(Path.GetFullPath(DefaultData)) ?? Path.GetFullPath(DefaultData);

    /// <param name="given">What the option says.</param>
    public static string DataOf(Terminal terminal, string? given) => NamedData(terminal.Variable, given) ?? Path.GetFullPath(DefaultData);

    private static string? NamedData(Func<string, string?> variable, string? given) =>
        (given ?? variable("Mesh__Data")) is { Length: > 0 } named ? GivenPath.Here.ResolveData(named) : null;

    /// <summary>The address that the user has given; null if none.</summary>
    public string? GivenUrl(ParseResult arguments) => (arguments.GetValue(_url) ?? _terminal.Variable("MESH_URL")) is { Length: > 0 } url ? url : null;

    public string GenesisPath(ParseResult arguments) => Path.Combine(Data(arguments), "governance", "genesis.json");

    /// <summary>The folder of members' keys on this machine.</summary>
    public string Keys(ParseResult arguments) => Path.GetFullPath(_terminal.Variable("MESH_KEYS") ?? Path.Combine(Data(arguments), "governance", "members"));

    /// <param name="url">Another address than the options name.</param>
    public GovernanceClient Open(ParseResult arguments, string? url = null)
    {
        var address = UrlOf(url ?? arguments.GetValue(_url) ?? _terminal.Variable("MESH_URL") ?? RouterAddress.Read(Data(arguments)) ?? DefaultUrl);
        return new(address, ApiKey(arguments) is { Length: > 0 } key ? key : OwnerToken(Data(arguments), address), _terminal) { ChecksProtocol = ChecksProtocol };
    }

    /// <summary>Proves the account where the system cannot tell it. It goes only to the running router or door of that folder.</summary>
    /// <returns>Null: the address is another's, or the mesh is locked.</returns>
    public static string? OwnerToken(string data, Uri address)
    {
        var folder = RunningMesh.IsOn(data) && IsAt(RouterAddress.Read(data)) ? data
            : DoorAddress.FolderOf(data) is { } machine && IsAt(DoorAddress.Last(machine)) ? machine : null;
        return folder is null ? null : LocalTokens.Read(folder, LocalTokens.Owner);

        // Another account could listen on that port of ::1, which is the first meaning of localhost.
        bool IsAt(string? own) => Uri.TryCreate(own, UriKind.Absolute, out var url) && (url.Scheme, url.Authority) == (address.Scheme, address.Authority);
    }

    /// <summary>Where <c>--api-key</c> may be the name of a key: that is no key to show.</summary>
    public Predicate<ParseResult> IsNamed { get; set; } = _ => false;

    /// <summary>What <c>--api-key</c> says.</summary>
    public string? GivenApiKey(ParseResult arguments) => arguments.GetValue(_apiKey);

    public string? ApiKey(ParseResult arguments) => (IsNamed(arguments) ? null : GivenApiKey(arguments)) ?? _terminal.Variable("MESH_API_KEY");

    /// <summary>The trust root on this machine.</summary>
    /// <param name="file">Null for the one in the data folder, which need not be there.</param>
    public GenesisDocument? Genesis(ParseResult arguments, string? file)
    {
        try
        {
            return GenesisFile.Read(file ?? GenesisPath(arguments)) ?? (file is null ? null : throw ToolException.Usage($"The file {file} does not exist."));
        }
        catch (Exception fault) when (fault is InvalidDataException or UnreadableFileException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <exception cref="ToolException">It is not a valid HTTP address.</exception>
    public static Uri UrlOf(string text) => Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
        ? url : throw ToolException.Usage($"'{text}' is not a valid HTTP address.");
}
