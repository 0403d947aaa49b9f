using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.State;

namespace Router.Api.Features.Owner;

/// <summary><c>/mesh/owner/keys</c>: what <c>mesh api-keys</c> does, for the owner's browser.</summary>
internal static class KeyEndpoints
{
    private const string Path = $"{OwnerSessions.Path}/keys", Tag = SessionEndpoints.Tag;
    private const int MaxKeys = 1000;

    public static void MapOwnerKeys(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").AddEndpointFilter(OwnerSessions.RequireAsync).AddEndpointFilter(ExplainAsync);
        routes.MapGet(Path, List).Describe(Tag, "Lists the names and roles of the API keys. Needs the owner's session.", 403, 409);
        routes.MapPost(Path, AddAsync).Accepts<AddKeyRequest>("application/json")
            .Describe(Tag, "Creates an API key and returns it once. Needs the owner's session.", 403, 409);
        routes.MapDelete(Path, Revoke).Produces(StatusCodes.Status204NoContent)
            .Describe(Tag, "Revokes the API key `name`. Needs the owner's session.", 403, 404, 409);
    }

    private static KeyList List(ApiKeys keys, IMeshNode node) => new(
        [.. keys.Store.List().Select(key => new KeyView(key.Name, ApiKeyFile.NameOf(key.Role ?? ApiKeyRole.Admin), IsRevoked(node, key.Name)))],
        keys.Store.FilePath, keys.Required ? "everywhere" : keys.AreInUse ? "network" : "nowhere");

    private static async Task<NewKey> AddAsync(HttpContext context, ApiKeys keys, IMeshNode node, IConfiguration settings)
    {
        RequireLoneRouter(settings);
        var (name, role) = await RequestBody.ReadAsync(context,
            body => (body.RequiredText("name", 64), body.OneOf("role", ("user", ApiKeyRole.User), ("admin", ApiKeyRole.Admin))));
        if (IsRevoked(node, name))
            throw Conflict("revoked_name", $"A vote has revoked the name '{name}', so its key would not work. Choose another name.");
        if (keys.Store.List().Count >= MaxKeys)
            throw Conflict("too_many_keys", $"There are already {MaxKeys} keys. Revoke one first.");
        var key = keys.Store.Add(name, role ?? ApiKeyRole.User);
        keys.Reload();
        return new(name, key);
    }

    private static IResult Revoke(ApiKeys keys, IConfiguration settings, string? name)
    {
        RequireLoneRouter(settings);
        if (keys.Required && keys.Store.List().All(key => key.Name == name))
            throw Conflict("last_key", "The mesh cannot start without any key. Create another one first.");
        if (!keys.Store.Revoke(name ?? ""))
            throw ApiErrors.NotFound("There is no key with that name.", "name", "key_not_found");
        keys.Reload();
        return Results.NoContent();
    }

    private static void RequireLoneRouter(IConfiguration settings)
    {
        if (SharedDatabase.IsSet(settings))
            throw Conflict("keys_not_shared", "Each router reads its own copy of the keys, so a change here would reach only one. "
                + "Change the file with `mesh api-keys`, and give it to all routers, as in their Secret. A vote can also revoke a key.");
    }

    private static async ValueTask<object?> ExplainAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (ArgumentException fault)
        {
            throw ApiErrors.Invalid("name", fault.Message);
        }
        catch (Exception fault) when (fault is (IOException and not BadHttpRequestException) or InvalidDataException or UnauthorizedAccessException)
        {
            throw Conflict("keys_unavailable", $"Cannot use the file of keys: {fault.Message}");
        }
    }

    private static bool IsRevoked(IMeshNode node, string name) => node.Configuration?.Security?.IsRevoked(name) == true;

    private static HttpException Conflict(string code, string message) => new(StatusCodes.Status409Conflict, message, code);
}
