using Router.Api.Http.Security;

namespace Router.Api.Features.Tools.Grants;

/// <summary>Decides who may use an MCP server.</summary>
internal sealed class ToolAccess
{
    private readonly Func<HttpContext, bool> _isOwner = context => Authentication.IsAdmin(context) && DoorRequests.MachineOf(context) is null;

    public bool MayUse(HttpContext context, string server) => server.Length > 0 && _isOwner(context);
}
