using System.Text;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Mcp.Connections;
using Mesh.Mcp.Setup;
using Mesh.Platform.Files;
using Mesh.Store;

namespace Mesh.Features.Tools.Servers;

/// <summary>
/// Grants from before format 42 have only the name of their server. They belong to the server that had this name when the router
/// first started with that format, so the servers of that start are noted once. Among several routers, the first one's note holds for all.
/// </summary>
public sealed partial class FirstServers(
    LiveSetup setup, IConfiguration settings, IStateStore shared, IMeshNode node, TimeProvider time, ILogger<FirstServers> log)
    : SharedLoop(TimeSpan.FromSeconds(2), time, log)
{
    /// <summary>In the data folder, where a backup takes it.</summary>
    public const string FileName = "nodes/first-tool-servers";

    private readonly TimeProvider _time = time;
    private readonly ILogger _log = log;
    private volatile string[]? _noted;

    protected override bool MayRest => true;

    /// <summary>False until the note has been read.</summary>
    public bool Has(SessionKey session) => _noted?.Contains($"{session.Server}@{session.ServerId}") == true;

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        // A joined machine has no servers.
        if (_noted is not null || setup.File is not { } file)
            return;
        var servers = setup.Read().Servers;
        if (setup.IsDamaged)
            throw new StateStoreException($"{SetupFile.Name} is damaged.");
        // A server that a command of this format has added cannot have had such a grant.
        string[] present = [.. servers.Where(server => server.Value.Salt is null).Select(server => $"{server.Key}@{server.Value.Id}")];
        _noted = SharedDatabase.IsSet(settings) ? await ShareAsync(shared, present, cancellationToken) : ReadOrNote(present);
        try
        {
            file.TieAllowedTools();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            LogUntied(_log, fault.Message);
        }
    }

    private async Task<string[]> ShareAsync(IStateStore store, string[] present, CancellationToken cancellationToken)
    {
        var stored = present;
        await store.UpdateAsync<string[]>(
            "first-tool-servers", found => (stored = found ?? present) == present ? present : null, _time, cancellationToken);
        return stored;
    }

    /// <summary>A mesh that has never had tools gets no file.</summary>
    private string[] ReadOrNote(string[] present)
    {
        var file = Path.Combine(GovernanceOptions.DataFolder(settings), FileName);
        if (File.Exists(file))
            return File.ReadAllLines(file);
        if (present is not [] || ToolGrants.In(node.Configuration).Any(grant => grant.ServerId is null))
            DurableFile.Write(file, Encoding.UTF8.GetBytes(string.Concat(present.Select(server => server + "\n"))));
        return present;
    }

    [LoggerMessage(LogLevel.Warning, "Cannot note in mcp.json for which servers its tools were allowed. The next start tries again. {Reason}")]
    private static partial void LogUntied(ILogger log, string reason);
}
