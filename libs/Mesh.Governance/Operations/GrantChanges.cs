using Mesh.Governance.Configurations;
using Mesh.Platform.Keys;

namespace Mesh.Governance.Operations;

/// <summary>Operations on who may use an MCP server.</summary>
public static class GrantChanges
{
    public const int MaxGrants = 256;

    private const int MaxServerName = 32, ServerIdDigits = 16, ShownDigits = 8;

    /// <summary>An operation that arrives as JSON may hold null.</summary>
    public static bool IsUser(string? user) => user == ToolGrants.Everybody || (user is not null && UserIds.IsId(user));

    /// <summary>The digits tell apart two users who had the same name.</summary>
    /// <param name="name">Null: the name in the id.</param>
    public static string InWords(string? user, string? name = null) =>
        user == ToolGrants.Everybody ? "every user"
        : user == UserIds.Local ? UserIds.LocalName
        : IsUser(user) ? $"{name ?? UserIds.NameOf(user!)} ({user!.AsSpan(user!.LastIndexOf(':') + 1, ShownDigits)})"
        : $"'{user}'";

    /// <param name="names">Users' names by id, where they are known.</param>
    public static string InWords(GrantOperation operation, IReadOnlyDictionary<string, string>? names = null)
    {
        var users = string.Join(", ", operation.Users.Select(user => InWords(user, names?.GetValueOrDefault(user ?? ""))));
        return operation is GrantTools ? $"Let {users} use the MCP server {operation.Server}" : $"Take the MCP server {operation.Server} from {users}";
    }

    /// <summary>For new proposals. The ledger's older ones have no id, and must still be replayed.</summary>
    /// <exception cref="Acts.ActRefusedException">It grants a server by its name alone.</exception>
    public static void RequireServerId(Operation operation) => Change.Require(operation is not GrantTools { ServerId: null },
        "A grant needs 'server_id', the id that GET /mesh/tools shows. `mesh mcp grant` adds it.");

    internal static MeshConfiguration Apply(GrantOperation operation, MeshConfiguration before)
    {
        var (server, users) = (operation.Server, operation.Users);
        Change.Require(server.Length is > 0 and <= MaxServerName && server.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'),
            $"A server's name must be 1 to {MaxServerName} letters, digits, '-' or '_'.");
        Change.Require(users.Count is > 0 and <= MaxGrants, $"A proposal must name 1 to {MaxGrants} users.");
        Change.Require(users.All(IsUser), $"A user must be an id from `mesh users list`, or '{ToolGrants.Everybody}' for every user.");
        Change.Require(users.Distinct().Count() == users.Count, "A user is named twice.");
        var (id, now) = ((operation as GrantTools)?.ServerId, ToolGrants.In(before).ToHashSet());
        Change.Require(id is null || (id.Length == ServerIdDigits && id.All(char.IsAsciiHexDigitLower)),
            $"A server's id must be the {ServerIdDigits} hex digits that GET /mesh/tools shows.");
        // A new grant takes the place of the user's grant for an earlier server of that name.
        var others = now.Where(grant => grant.Server != server || !users.Contains(grant.User));
        ToolGrant[] after = [.. others, .. operation is GrantTools ? users.Select(user => new ToolGrant(server, user, id)) : []];
        Change.Require(!now.SetEquals(after), operation is GrantTools ? "These users already have this grant." : "None of these users has this grant.");
        Change.Require(after.Length <= MaxGrants || operation is RevokeTools, $"A mesh can have at most {MaxGrants} grants. Revoke some, or grant to every user.");
        return ToolGrants.With(before, after);
    }

    internal static IEnumerable<ToolGrant> Added(MeshConfiguration before, MeshConfiguration after) => ToolGrants.In(after).Except(ToolGrants.In(before));

    internal static string EffectOf(GrantOperation operation, MeshConfiguration after) =>
        operation is GrantTools ? "They can call all its tools, with the credentials that it holds"
        : ToolGrants.In(after).Any(grant => grant.Server == operation.Server && grant.User == ToolGrants.Everybody)
            ? "They can still use it, because it is granted to every user"
        : "Their next call is refused";
}
