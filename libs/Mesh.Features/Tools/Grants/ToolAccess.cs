using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;

namespace Mesh.Features.Tools.Grants;

/// <summary>
/// Decides who may use an MCP server: the owner, and those to whom the newest configuration grants it. Without governance there are no grants.
/// </summary>
public sealed class ToolAccess(IMeshNode node)
{
    /// <param name="ids">Those by which a grant can name the server.</param>
    public bool MayUse(RequestOrigin origin, string server, IReadOnlyList<string?> ids)
    {
        // Another mesh asks for its own users, whatever key it shows.
        if (origin.IsOtherMesh)
            return false;
        if (IsOwner(origin))
            return true;
        var caller = origin.Caller;
        return !caller.IsGuest && ToolGrants.In(node.Configuration).Any(grant => grant.Server == server && ids.Contains(grant.ServerId)
            && (grant.User == ToolGrants.Everybody ? !caller.IsUntrustedMachine : caller.Ids.Contains(grant.User)));
    }

    /// <summary>
    /// The credential decides, so a join to the owner's user gives their grants, but not their role. A company's provider names its own admins.
    /// A key from before there were roles counts as an admin's, but everybody got such a key.
    /// </summary>
    private static bool IsOwner(RequestOrigin origin) =>
        origin.Identity is { Kind: CredentialKind.Owner } or { Kind: CredentialKind.Key, Key.Role: ApiKeyRole.Admin };
}
