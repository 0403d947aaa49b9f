using System.Net.Http.Headers;
using Governance.Workflows.Settings;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Keys;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Nodes;

/// <summary>
/// Governance's own API key, for routers that ask for one: that of <see cref="ServiceOptions.ApiKeyFile"/>.
/// In a locked development mesh, it makes its own in the file of keys. Else it has a token in the data folder.
/// </summary>
internal sealed partial class RouterKey
{
    /// <summary>Of the key that it makes itself.</summary>
    public const string Name = LocalTokens.Governance;
    private readonly OwnApiKey? _key;
    private readonly string? _token;
    private readonly ILogger<RouterKey> _log;

    public RouterKey(IOptions<ServiceOptions> options, IOptions<GovernanceOptions> governance, IConfiguration configuration, ILogger<RouterKey> log)
    {
        _log = log;
        _token = LocalTokens.Read(GovernanceOptions.DataFolder(configuration), Name);
        _key = options.Value.ApiKeyFile is { Length: > 0 } given ? new(Name, given, null)
            : governance.Value.Development && configuration["Mesh:ApiKeysFile"] is { Length: > 0 } keys ? new(Name, Path.Combine(GovernanceOptions.DataFolder(configuration), "governance", "api-key"), keys)
            : null;
    }

    /// <summary>Null: routers are asked without one.</summary>
    public AuthenticationHeaderValue? Header
    {
        get
        {
            try
            {
                if (_key?.Read(out var made) is not { } key)
                    return _token is null ? null : new("Bearer", _token);
                if (made)
                    LogMade(Name, _key.FilePath);
                return new("Bearer", key);
            }
            catch (Exception fault) when (fault is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                LogUnreadable(fault.Message);
                return null;
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "Governance has no API key, so routers that require one will refuse it: {Fault}")]
    private partial void LogUnreadable(string fault);

    [LoggerMessage(LogLevel.Information, "Routers require API keys. Added the key {Name} for governance and saved it in {File}.")]
    private partial void LogMade(string name, string file);
}
