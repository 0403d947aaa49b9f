using Mesh.Accounts.Keys;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Owner;

/// <summary><c>/mesh/owner/keys</c>: what <c>mesh api-keys</c> does, for the owner's browser.</summary>
internal static class KeyEndpoints
{
    private const string Path = $"{OwnerSessions.Path}/keys", Tag = SessionEndpoints.Tag;
    private const int MaxKeys = 1000;

    public static void MapOwnerKeys(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").AddEndpointFilter(ExplainAsync);
        routes.MapGet(Path, ListAsync).Describe(Tag, "Lists the names, roles and limits of the API keys. Needs the owner's session.", 403, 409);
        routes.MapPost(Path, AddAsync).Accepts<AddKeyRequest>("application/json")
            .Describe(Tag, "Creates an API key and returns it once. Needs the owner's session.", 403, 409);
        routes.MapPut($"{Path}/limits", SetLimitsAsync).Accepts<KeyLimitsRequest>("application/json").Produces(StatusCodes.Status204NoContent)
            .Describe(Tag, "Replaces all limits of the API key `name`. Its secret stays. Needs the owner's session.", 403, 404, 409);
        routes.MapPost($"{Path}/replace", ReplaceAsync)
            .Describe(Tag, "Gives the API key `name` a new secret. Its user, role and limits stay. Needs the owner's session.", 403, 404, 409);
        routes.MapDelete(Path, RevokeAsync).Produces(StatusCodes.Status204NoContent)
            .Describe(Tag, "Revokes the API key `name`. Needs the owner's session.", 403, 404, 409);
    }

    private static async Task<KeyList> ListAsync(HttpContext context, ApiKeys keys, IMeshNode node, IUserJoins users, TimeProvider time)
    {
        var all = await StoreOf(context).ListAsync(context.RequestAborted);
        // The smallest budget of a user's keys holds for all of them.
        var budgets = all.ToLookup(one => users.PresentId(one.Key.UserId), one => one.Key.Limits.TokensPerDay);
        return new(
            [.. all.Select(one => ViewOf(one.Key.WithBudget(budgets[users.PresentId(one.Key.UserId)].Min()), one.IsShared))],
            keys.Store.FilePath, keys.Required ? "everywhere" : keys.AreInUse ? "network" : "nowhere");

        KeyView ViewOf(ApiKey key, bool isShared) => new(
            key.Name, ApiKeyFile.NameOf(key.Role ?? ApiKeyRole.Admin), IsRevoked(node, key.Name), key.Limits.Models, key.Limits.TokensPerDay,
            key.Limits.Expires?.UtcDateTime, key.Limits.Expires <= time.GetUtcNow(), isShared, users.PresentId(key.UserId));
    }

    private static async Task<NewKey> AddAsync(HttpContext context, IMeshNode node, TimeProvider time)
    {
        var (name, role, limits, user) = await RequestBody.ReadAsync(context, body => (
            body.RequiredText("name", 64), body.OneOf("role", ("user", ApiKeyRole.User), ("admin", ApiKeyRole.Admin)) ?? ApiKeyRole.User,
            ReadLimits(body, time), body.Text("user", 256)));
        name = ApiKeyFile.ChosenName(name);
        if (IsRevoked(node, name))
            throw Conflict("revoked_name", $"A vote has revoked the name '{name}', so its key would not work. Choose another name.");
        var store = StoreOf(context);
        var all = (await store.ListAsync(context.RequestAborted)).ConvertAll(one => one.Key);
        if (all.Count >= MaxKeys)
            throw Conflict("too_many_keys", $"There are already {MaxKeys} keys. Revoke one first.");
        var owner = user is null ? null : Field("user", () => KeyOwner.Find(all, user));
        if (owner?.LimitsFor(role) is { } theirs)
            limits = new(limits.Models ?? theirs.Models, limits.TokensPerDay ?? theirs.TokensPerDay, limits.Expires ?? theirs.Expires);
        return WithLink(context, name, await store.AddAsync(name, role, limits, owner?.Id, context.RequestAborted));
    }

    private static async Task<NewKey> ReplaceAsync(HttpContext context, string? name) =>
        WithLink(context, name ?? "", await StoreOf(context).ReplaceAsync(name ?? "", context.RequestAborted) ?? throw NoSuchKey());

    /// <summary>The owner's own address is always localhost, which no other device reaches.</summary>
    private static NewKey WithLink(HttpContext context, string name, string key)
    {
        var (request, services) = (context.Request, context.RequestServices);
        var address = services.GetRequiredService<IConfiguration>()["Mesh:Notify:PublicUrl"] is { } given && SignInLinks.IsAddress(given) ? given
            : services.GetService<NetworkEndpoint>()?.Url ?? $"{request.Scheme}://{request.Host}{request.PathBase}";
        var link = SignInLinks.Of(address, key);
        return new(name, key, link, QrCode.Picture(link));
    }

    private static async Task<IResult> SetLimitsAsync(HttpContext context, IUserJoins users, TimeProvider time, string? name)
    {
        // A misspelt field would lift its limit.
        var limits = await RequestBody.ReadAsync(context, body =>
            body.PropertyNames(16).FirstOrDefault(field => field is not ("models" or "tokens_per_day" or "expires")) is { } unknown
                ? throw ApiErrors.Invalid(unknown, "The only limits are 'models', 'tokens_per_day' and 'expires'.", "unknown_parameter")
                : ReadLimits(body, time));
        var store = StoreOf(context);
        if (!await store.SetLimitsAsync(name ?? "", limits, context.RequestAborted))
            throw NoSuchKey();
        // The store knows nothing of joins, and a smaller budget of a joined user would still hold.
        var all = (await store.ListAsync(context.RequestAborted)).ConvertAll(one => one.Key);
        if (all.Find(key => key.IsNamed(name ?? "")) is { IsAdmin: false } changed)
            foreach (var key in all.Where(key => key.UserId != changed.UserId && users.PresentId(key.UserId) == users.PresentId(changed.UserId)))
                if (key.WithBudget(limits.TokensPerDay).Limits is var shared && shared.TokensPerDay != key.Limits.TokensPerDay)
                    await store.SetLimitsAsync(key.Name, shared, context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> RevokeAsync(HttpContext context, ApiKeys keys, string? name)
    {
        var store = StoreOf(context);
        if (keys.Required && (await store.ListAsync(context.RequestAborted)).TrueForAll(one => one.Key.IsNamed(name ?? "")))
            throw Conflict("last_key", "The mesh cannot start without any key. Create another one first.");
        return await store.RevokeAsync(name ?? "", context.RequestAborted) ? Results.NoContent() : throw NoSuchKey();
    }

    internal static IKeyStore StoreOf(HttpContext context) => context.RequestServices.GetRequiredService<ApiKeys>() is var keys
        && context.RequestServices.GetService<SharedKeys>() is { } shared ? new SharedKeyStore(keys.Store, shared) : new FileKeyStore(keys);

    private static KeyLimits ReadLimits(in JsonFields body, TimeProvider time)
    {
        var (models, expires) = (body.Array("models", KeyLimits.MaxModels, minimum: 1), body.Text("expires", 64));
        return new(
            models is { } names ? Field("models", () => KeyLimits.ParseModels(names.EnumerateArray().Select(name => JsonFields.TextOf(name, "models")))) : null,
            body.Integer("tokens_per_day", 1, KeyLimits.MaxTokensPerDay),
            expires is null ? null : Field("expires", () => KeyLimits.ParseExpiry(expires, time.GetUtcNow())));
    }

    private static T Field<T>(string name, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (ArgumentException fault)
        {
            throw ApiErrors.Invalid(name, fault.Message);
        }
    }

    private static ApiException NoSuchKey() => ApiErrors.NotFound("There is no key with that name.", "name", "key_not_found");

    internal static async ValueTask<object?> ExplainAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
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
