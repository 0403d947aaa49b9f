using Mesh.Features.Tools.Servers;
using Mesh.Mcp;
using Mesh.Mcp.Connections;
using Mesh.Serving.Requests;

namespace Mesh.Features.Tools.Grants;

/// <summary>Which of the mesh's own tools a caller may use. Asking starts no server.</summary>
public sealed class ToolOffer(IToolServers servers, FirstServers first, ToolAccess access)
{
    public bool HasServer(RequestOrigin origin, string name) => SessionOf(origin, name) is not null;

    /// <summary>A search by an MCP tool uses that server's credentials, so it needs that server's grant.</summary>
    public bool HasSearch(RequestOrigin origin) =>
        !origin.Caller.IsGuest && servers.Search is { } search && (search.Server is null || HasServer(origin, search.Server));

    /// <returns>The caller's session at the server that has this name now. Null: there is none that they may use.</returns>
    public SessionKey? SessionOf(RequestOrigin origin, string name) =>
        servers.IdOf(name) is { } id && new SessionKey(name, id, origin.Caller.Id) is var session && access.MayUse(origin, name, IdsOf(session))
            ? session : null;

    /// <summary>Those by which grants and waiting calls can name its server. Before format 42, they had none.</summary>
    public string?[] IdsOf(SessionKey session) => first.Has(session) ? [session.ServerId, null] : [session.ServerId];
}
