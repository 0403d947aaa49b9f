using Mesh.Features.Tools.Calls;
using Mesh.Mcp;
using Mesh.Store;

namespace Mesh.Features.Tools;

/// <summary>A user's stored calls, and their sessions at MCP servers. A deletion ends the sessions at every router.</summary>
public sealed class ToolData : IUserData
{
    private static readonly JournalTopic Deleted = new("tool-sessions", 1024);

    private readonly CallStore _calls;
    private readonly IToolServers _servers;
    private readonly SharedJournal _shared;

    public ToolData(CallStore calls, IToolServers servers, SharedJournal shared)
    {
        (_calls, _servers, _shared) = (calls, servers, shared);
        shared.Follow<string[]>(Deleted, ids => _ = servers.EndSessionsAsync(ids, CancellationToken.None));
    }

    public string Name => "tool_calls";

    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        _shared.Add(Deleted, ids, isUrgent: true);
        await _servers.EndSessionsAsync(ids, cancellationToken);
        _calls.ForgetUnstored(ids);
        return 0;
    }
}
