using System.CommandLine;
using System.Text.Json.Nodes;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Platform.Keys;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Mcp;

/// <summary><c>mesh mcp grant</c>, <c>revoke</c> and <c>grants</c>.</summary>
internal static class GrantVerb
{
    public static Command Grant(Terminal terminal) => Proposes(
        new("grant", "Let users use a server. In a mesh with its own members, this proposes it.", "mesh mcp grant files ann laptop"), terminal,
        "Grant it to every user, also to later ones.", "They need these tools.", async (context, server, named) =>
        {
            var users = named.All(UserIds.IsId) ? [] : await Grantees.ReadAsync(context.Client, context.Cancellation);
            // A member's API key may not see the server.
            var parts = server.Split('@', 2);
            var id = parts.ElementAtOrDefault(1) ?? Array.Find(await ServersAsync(context.Client, context.Cancellation), one => one.Name == server)?.Id
                ?? throw new ToolException(ExitCode.Refused, $"The router shows you no server '{server}'. Add it first. If it is there, "
                    + $"use an admin's API key, or name it as {server}@ID with the id that GET /mesh/tools shows to such a key.");
            return new GrantTools(parts[0], named is [] ? [ToolGrants.Everybody] : [.. named.Select(name => IdOf(users, name)).Distinct()], id);
        });

    public static Command Revoke(Terminal terminal) => Proposes(
        new("revoke", "Take a server from users. In a mesh with its own members, this proposes it.", "mesh mcp revoke files ann"), terminal,
        "Revoke all grants of this server.", "They should not have these tools.", async (context, server, named) =>
        {
            string[] granted = [.. ToolGrants.In(context.Configuration).Where(grant => grant.Server == server).Select(grant => grant.User).Distinct()];
            if (granted is [])
                throw new ToolException(ExitCode.Refused, "That server is granted to nobody. `mesh mcp grants` shows the grants.");
            var users = named is [] ? [] : await Grantees.TryReadAsync(context.Client, context.Cancellation);
            return new RevokeTools(server, named is [] ? granted : [.. named.SelectMany(name => GrantedTo(users, name, granted)).Distinct()]);
        });

    public static Command List(Terminal terminal)
    {
        var verb = new Verb("grants", "List who may use which server, besides the owner.", "mesh mcp grants");
        var mesh = new MeshOptions(verb, terminal);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            await RequireGovernanceAsync(client, cancellationToken);
            ToolGrant[] grants = [.. ToolGrants.In(await client.ConfigurationAsync(cancellationToken))];
            if (mesh.IsJson(arguments))
                terminal.Print(new JsonArray([.. grants.Select(JsonOf)]).ToJsonString());
            else if (grants is [])
                terminal.Say($"There are no grants, so only the owner may use the servers.");
            else
                Print(terminal, grants, await Grantees.TryReadAsync(client, cancellationToken), await ServersAsync(client, cancellationToken));
            return ExitCode.Ok;
        });
        return verb;
    }

    private static JsonObject JsonOf(ToolGrant grant) => new() { ["server"] = grant.Server, ["user"] = grant.User, ["server_id"] = grant.ServerId };

    /// <summary>Those that the caller may use.</summary>
    private static async Task<OfferedServer[]> ServersAsync(GovernanceClient client, CancellationToken cancellationToken) =>
        await client.FindBytesAsync("mesh/tools", cancellationToken) is { } offer ? client.Read(client.Json(offer), ChatWire.Default.ToolOffer).Servers : [];

    private static void Print(Terminal terminal, ToolGrant[] grants, Grantee[] users, OfferedServer[] servers)
    {
        var rows = grants.Select(grant => new[] { grant.Server, NameOf(grant.User), grant.User, StateOf(grant) }.Select(Plain.Of).ToArray());
        Columns.Print([["SERVER", "USER", "ID", "STATE"], .. rows], terminal.Print);

        string StateOf(ToolGrant grant) => Array.Find(servers, one => one.Name == grant.Server) switch
        {
            null => "its server is removed, or hidden from you",
            var server => (grant.ServerId is null ? server.Legacy : grant.ServerId == server.Id) ? "valid" : "ended: its server was replaced",
        };

        string NameOf(string id) => id == ToolGrants.Everybody ? "every user" : Array.Find(users, user => user.Ids.Contains(id))?.Name ?? UserIds.NameOf(id);
    }

    /// <param name="make">Gets no users for <c>--everybody</c>.</param>
    private static Verb Proposes(Verb verb, Terminal terminal, string ofEverybody, string reason, Func<ProposalContext, string, string[], Task<Operation>> make)
    {
        var server = new Argument<string>("server") { Description = "The server's name." };
        var users = new Argument<string[]>("user") { Description = "Ids, or the names of users, keys, machines or sign-ins." };
        var everybody = new Option<bool>("--everybody") { Description = ofEverybody };
        verb.Arguments.Add(server);
        verb.Arguments.Add(users);
        verb.Options.Add(everybody);
        var flow = new ProposalFlow(verb, terminal) { DefaultReason = reason, IsApprovedByOwner = true };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var named = arguments.GetValue(users) ?? [];
            if (arguments.GetValue(everybody) == named.Length > 0)
                throw ToolException.Usage("Give either users or --everybody.");
            // Before a member's key is asked for, which a mesh without governance does not have.
            using (var client = flow.Mesh.Open(arguments))
                await RequireGovernanceAsync(client, cancellationToken);
            return await flow.ProposeAsync(arguments, context => make(context, arguments.GetValue(server)!, named), cancellationToken);
        });
        return verb;
    }

    private static async Task RequireGovernanceAsync(GovernanceClient client, CancellationToken cancellationToken)
    {
        if (await client.FindBytesAsync("mesh/status", cancellationToken) is { } status
            && client.Read(client.Json(status), AnswerJson.Default.RouterStatusAnswer).Governance is { Enabled: false })
            throw new ToolException(ExitCode.Refused, "This mesh has no governance, so it has no grants. Only its owner and admins' keys may use its servers.");
    }

    /// <summary>A user who has only left data cannot ask, so their name may mean a newer user.</summary>
    private static string IdOf(Grantee[] users, string given) => UserIds.IsId(given) ? given
        : Array.FindAll(users, user => user.Credentials.Length > 0 && IsCalled(user, given)) switch
        {
            [var only] => only.Id,
            [] => throw new ToolException(ExitCode.Refused, $"There is no user '{given}'. `mesh users list` shows them all."),
            var several => throw new ToolException(ExitCode.Refused,
                $"Several users have the name '{given}'. Give an id: {Plain.Some([.. several.Select(user => user.Id)])}."),
        };

    /// <summary>All that the name can mean: every id of a joined user, and users who are gone.</summary>
    private static string[] GrantedTo(Grantee[] users, string given, string[] granted)
    {
        var ids = users.Where(user => IsCalled(user, given)).SelectMany(user => user.Ids).Append(given).ToHashSet();
        return Array.FindAll(granted, id => ids.Contains(id) || (UserIds.IsId(id) && UserIds.NameOf(id) == given)) is [_, ..] found ? found
            : throw new ToolException(ExitCode.Refused, $"'{given}' has no grant of their own for that server. `mesh mcp grants` shows the grants.");
    }

    private static bool IsCalled(Grantee user, string given) =>
        UserIds.IsId(given) ? user.Ids.Contains(given) : user.Name == given || user.Credentials.Contains(given);
}
