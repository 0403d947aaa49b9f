using Mesh.Mcp;
using Mesh.Mcp.Connections;
using Router.Api.Features.Tools.Servers;
using Router.Api.Http;
using Router.Api.Http.Security;

namespace Router.Api.Features.Tools.Grants;

/// <inheritdoc cref="IToolOffer"/>
internal sealed class ToolOffer(IToolServers servers, FirstServers first, ToolAccess access) : IToolOffer
{
    public bool HasServer(HttpContext context, string name) => SessionOf(context, name) is not null;

    /// <summary>A search by an MCP tool uses that server's credentials, so it needs that server's grant.</summary>
    public bool HasSearch(HttpContext context) =>
        !Caller.Of(context).IsGuest && servers.Search is { } search && (search.Server is null || HasServer(context, search.Server));

    /// <returns>The caller's session at the server that has this name now. Null: there is none that they may use.</returns>
    public SessionKey? SessionOf(HttpContext context, string name) =>
        servers.IdOf(name) is { } id && new SessionKey(name, id, Caller.Of(context).Id) is var session && access.MayUse(context, name, IdsOf(session))
            ? session : null;

    /// <summary>Those by which grants and waiting calls can name its server. Before format 42, they had none.</summary>
    public string?[] IdsOf(SessionKey session) => first.Has(session) ? [session.ServerId, null] : [session.ServerId];
}
