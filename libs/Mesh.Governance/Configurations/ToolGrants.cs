using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Governance.Configurations;

/// <summary>One user who may use one MCP server.</summary>
/// <param name="User">A user's id, or <see cref="ToolGrants.Everybody"/>.</param>
/// <param name="ServerId">Tells the server from others that have had its name. Null: the grant is from before format 42.</param>
public sealed record ToolGrant(string Server, string User, string? ServerId = null)
{
    /// <summary>In the extension: <c>NAME@ID</c>.</summary>
    internal string Key => ServerId is null ? Server : $"{Server}@{ServerId}";
}

/// <summary>
/// Format 37: the extension <c>tool-grants</c>, which lists users by server. It is an extension because a node that ignores it grants nothing.
/// </summary>
public static class ToolGrants
{
    public const string Extension = "tool-grants", Everybody = "*";

    /// <summary>What has another shape grants nothing.</summary>
    public static IEnumerable<ToolGrant> In(MeshConfiguration? configuration) =>
        configuration?.Extensions?.GetValueOrDefault(Extension) is not { ValueKind: JsonValueKind.Object } servers ? []
        : from server in servers.EnumerateObject()
          where server.Value.ValueKind == JsonValueKind.Array
          from user in server.Value.EnumerateArray()
          where user.ValueKind == JsonValueKind.String
          let parts = server.Name.Split('@', 2)
          select new ToolGrant(parts[0], user.GetString()!, parts.ElementAtOrDefault(1));

    /// <summary>Sorted as the ledger sorts names, so that every node computes the same bytes. An empty entry stays, as in stored versions.</summary>
    internal static MeshConfiguration With(MeshConfiguration configuration, IEnumerable<ToolGrant> grants)
    {
        var servers = new JsonObject();
        foreach (var users in grants.GroupBy(grant => grant.Key, grant => grant.User).OrderBy(users => users.Key, StringComparer.Ordinal))
            servers[users.Key] = new JsonArray([.. users.Order(StringComparer.Ordinal).Select(user => JsonValue.Create(user))]);
        var extensions = new SortedDictionary<string, JsonElement>(configuration.Extensions?.ToDictionary() ?? [], StringComparer.Ordinal)
        {
            [Extension] = JsonElement.Parse(servers.ToJsonString()),
        };
        return configuration with { Extensions = extensions };
    }
}
