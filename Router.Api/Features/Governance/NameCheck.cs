using Mesh.Accounts.Keys;
using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Texts;
using Mesh.Features.Memory.Storage;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Mcp;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Router.Api.Features.Governance;

/// <summary>Finds what a proposal names and this router does not have. It suggests no keys or users, which only admins may list.</summary>
internal sealed class NameCheck(
    ExpertDirectory experts, ModelDirectory models, ApiKeys keys, UserList users, MemoryStore store, MemoryTable table, IToolServers tools)
{
    /// <returns>Empty: all of it exists.</returns>
    /// <exception cref="ApiException">The router cannot tell yet.</exception>
    public async Task<string> FindMissingAsync(Operation operation, MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var things = NamedThing.In(operation, configuration).Distinct().ToList();
        if (things.Exists(thing => thing.Kind == ThingKind.Memory))
            await store.RefreshAsync(cancellationToken);
        var people = things.Exists(one => one.Kind is ThingKind.ApiKey or ThingKind.User) ? await users.ReadAsync(cancellationToken) : [];
        var missing = string.Join(' ', things.Select(thing => FaultOf(thing, people)).OfType<string>());
        if (missing.Length > 0 && !experts.IsComplete && things[0].Kind is ThingKind.Model or ThingKind.Ensemble or ThingKind.Pool)
            throw new ApiException(ErrorKind.Unavailable, "The router is still listing its models.");
        // A vote may use any name that a company has for a person, and the router keeps only one.
        if (missing.Length > 0 && operation is RevokeApiKey && people.Exists(user => user.Ids.Any(Caller.IsOfSignIn)))
            throw new ApiException(ErrorKind.Unavailable, "It may be another name of somebody who has signed in.");
        return missing;
    }

    private string? FaultOf(NamedThing thing, List<UserView> people)
    {
        var name = thing.Name;
        return thing.Kind switch
        {
            ThingKind.Model when experts.Find(ExpertId.Parse(name)) is not null => null,
            ThingKind.Model => experts.Named(name)?.Expert is { } called ? $"A proposal must name '{name}' by its id, '{called.Id}'."
                : Among("model", experts.Experts.Select(id => id.Value)),
            ThingKind.Ensemble => Among("ensemble", experts.Ensembles.Select(ensemble => ensemble.Name)),
            ThingKind.Machine => Among("worker or own machine", experts.Workers.Select(worker => worker.Name)),
            ThingKind.Pool => Among("pool", models.Pools.Select(pool => pool.Family)),
            ThingKind.ToolServer => Among("MCP server", tools.Names),
            ThingKind.Memory => table.Hashes().Contains(name) ? null : $"There is no memory with the hash {name}.",
            ThingKind.User => people.Exists(user => user.Ids.Contains(name)) ? null : $"There is no user {GrantChanges.InWords(name)}.",
            // A vote can also name a service, a guest, or a user who has no key.
            _ => keys.List().Any(key => key.Name == name) || LocalTokens.Services.Contains(name) || Caller.IsOfGuest(name)
                || people.Exists(user => user.Name == name || user.Ids.Any(id => Caller.NameOf(id) == name))
                ? null : $"There is no API key '{name}'.",
        };

        string? Among(string what, IEnumerable<string> known) =>
            known.Contains(name) ? null : $"There is no {what} '{name}'.{Spelling.Hint(known, name)}";
    }
}
