using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Platform.Keys;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.State;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>Asks for a key on everything but health, where keys are in use: as <c>Authorization: Bearer</c>, or in a header of its own as Anthropic's and Azure's clients send it.</summary>
internal sealed class Authentication(
    RequestDelegate next, ApiKeys keys, WrongKeys wrong, PageRules pages, OwnerSessions owners, IOptions<RouterOptions> options,
    IConfiguration configuration, TimeProvider time, SharedKeys? shared = null, ICompanySignIn? company = null)
{
    public const string ForeignHost = PageRules.ForeignHost, ForeignOrigin = PageRules.ForeignOrigin, WrongKey = "invalid_api_key";
    private const string Scheme = "Bearer ";

    private static readonly TimeSpan HaltTimeout = TimeSpan.FromSeconds(2);

    private readonly SidecarToken _sidecar = new(configuration);

    public async Task InvokeAsync(HttpContext context)
    {
        await owners.IdentifyAsync(context);
        await CheckAsync(context);
    }

    private Task CheckAsync(HttpContext context)
    {
        if (NetworkListener.Accepted(context))
        {
            NetworkListener.CheckRoute(context);
            return AskForKeyAsync(context);
        }
        if (DoorRequests.MachineOf(context) is { } machine)
            return ServeAsync(context, new(DoorRequests.CallerNameOf(machine), "", ApiKeyRole.User));
        // Without keys a browser would let any page it shows act here.
        if (!keys.Required && pages.RefusalOf(context.Request) is var (code, message))
            throw new HttpException(StatusCodes.Status403Forbidden, message, code);
        // Without a token anybody passes for the sidecar, and these answers hold the paths of models.
        if (keys.Required && !_sidecar.IsSet && IsOfGateway(context.Request.Path))
            throw HttpErrors.Unauthorized("This router requires API keys, so it answers gateways only with APP_API_TOKEN. Set it for the router and its Dapr sidecar.", WrongKey);
        if (IsOfSidecar(context.Request.Path))
            return _sidecar.IsShownBy(context.Request)
                ? next(context)
                : throw HttpErrors.Unauthorized("Only the router's Dapr sidecar may call this endpoint, with APP_API_TOKEN.", WrongKey);
        return keys.Required ? AskForKeyAsync(context) : next(context);
    }

    private Task AskForKeyAsync(HttpContext context)
    {
        if (IsOpen(context.Request) || OwnerSessions.IsSignIn(context))
            return next(context);
        // The owner needs no key. One who shows a key keeps its memories and ratings, and a wrong one is still refused.
        var isOwner = OwnerSessions.IsOwner(context);
        if (isOwner && (KeyOf(context.Request.Headers) is null || context.Request.Path.StartsWithSegments(OwnerSessions.Path)))
            return next(context);
        var key = KeyOf(context.Request.Headers)
            ?? throw HttpErrors.Unauthorized("You didn't provide an API key. Send it as 'Authorization: Bearer YOUR_KEY' or 'x-api-key: YOUR_KEY'.", null);
        if (company?.Recognizes(key) == true && keys.Find(key) is null)
            return CheckSignInAsync(context, key, isOwner);
        // A halt must get through whatever is down.
        return shared is { IsRead: false } && !RateLimits.IsOfHalt(context.Request.Path) ? WaitForKeysAsync(context, key, isOwner) : CheckKeyAsync(context, key, isOwner);
    }

    private async Task CheckSignInAsync(HttpContext context, string credential, bool isOwner)
    {
        var isHalt = HttpMethods.IsPost(context.Request.Method) && RateLimits.IsOfHalt(context.Request.Path);
        ApiKey? known = null;
        using (var deadline = new Deadline(isHalt ? HaltTimeout : Timeout.InfiniteTimeSpan, time, context.RequestAborted))
        {
            try
            {
                known = await company!.CheckAsync(context, credential, deadline.Token);
            }
            catch (Exception fault) when (isHalt && (deadline.HasPassed || fault is StateStoreException or ApiException { Kind: ErrorKind.Unavailable }))
            {
                // A halt must get through whatever is down. A member has signed it, and that is still checked.
            }
        }
        context.Items[typeof(ICompanySignIn)] = company;
        await (known is null ? ServeAsync(context, new("unchecked sign-in", "", ApiKeyRole.User)) : AdmitAsync(context, known, isOwner));
    }

    private async Task WaitForKeysAsync(HttpContext context, string key, bool isOwner)
    {
        await shared!.WaitForFirstReadAsync(context.RequestAborted);
        await CheckKeyAsync(context, key, isOwner);
    }

    private Task CheckKeyAsync(HttpContext context, string key, bool isOwner)
    {
        if (keys.Find(key) is not { } known)
        {
            // Keys are 256 random bits, which nobody guesses: the right one never waits for others who share its address.
            var address = context.Connection.RemoteIpAddress;
            if (wrong.TryCount(address) is { } wait)
                throw ApiErrors.Busy(
                    $"Too many wrong API keys came from this address. The limit is {options.Value.WrongKeysPerMinute} a minute (Mesh__Router__WrongKeysPerMinute). "
                    + "Please try again later.", wait);
            throw HttpErrors.Unauthorized("Incorrect API key provided.", WrongKey);
        }
        if (known.Limits.Expires is { } expiry && expiry <= time.GetUtcNow())
            throw HttpErrors.Unauthorized($"The API key '{known.Name}' expired at {KeyLimits.TextOf(expiry)}. Ask the mesh's operator to extend it.", WrongKey);
        return AdmitAsync(context, known, isOwner);
    }

    private Task AdmitAsync(HttpContext context, ApiKey known, bool isOwner)
    {
        context.Items.TryAdd(typeof(Caller), keys.CallerOf(known));
        return ServeAsync(context, isOwner ? known with { Role = ApiKeyRole.Admin } : known);
    }

    private Task ServeAsync(HttpContext context, ApiKey caller)
    {
        context.Items[typeof(Authentication)] = caller;
        if (context.GetEndpoint()?.Metadata.GetMetadata<AdminOnlyAttribute>() is not null)
            RequireAdmin(context);
        return next(context);
    }

    /// <exception cref="ApiException">403: the request has a user's key, or came through a door.</exception>
    public static void RequireAdmin(HttpContext context)
    {
        if (DoorRequests.MachineOf(context) is not null)
            throw new HttpException(
                StatusCodes.Status403Forbidden, "This needs the admin role, but a machine's door has the role user. Do it at the mesh's router.", code: "admin_required");
        if (context.Items[typeof(Authentication)] is ApiKey { IsAdmin: false } known)
            throw new HttpException(
                StatusCodes.Status403Forbidden,
                context.Items[typeof(ICompanySignIn)] is ICompanySignIn company
                    ? $"'{known.Name}' does not have the admin role. {company.AdminRule}"
                    : $"The API key '{known.Name}' does not have the admin role. The mesh's operator can grant it with: mesh api-keys role {known.Name} admin",
                code: "admin_required");
    }

    public static bool IsAdmin(HttpContext context) => context.Items[typeof(Authentication)] is not ApiKey { IsAdmin: false };

    /// <summary>Whose key or door it was; null where no key is needed.</summary>
    public static string? KeyName(HttpContext context) => KeyOf(context)?.Name;

    /// <inheritdoc cref="KeyName"/>
    public static ApiKey? KeyOf(HttpContext context) => context.Items[typeof(Authentication)] as ApiKey;

    /// <summary>What the request shows, unchecked.</summary>
    public static string? CredentialOf(HttpContext context) => KeyOf(context.Request.Headers);

    /// <summary>The first key that is shown: others are not looked at.</summary>
    private static string? KeyOf(IHeaderDictionary headers)
    {
        var authorization = headers.Authorization.ToString();
        if (authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            return authorization[Scheme.Length..].Trim();
        foreach (var name in (ReadOnlySpan<string>)["x-api-key", "api-key"])
            if (headers[name].ToString().Trim() is { Length: > 0 } key)
                return key;
        return null;
    }

    private static bool IsOfGateway(PathString path) => path.StartsWithSegments(NeedsContract.Needs) || path.StartsWithSegments(NeedsContract.Standing);

    /// <summary>Which topics the router takes, and their messages.</summary>
    private static bool IsOfSidecar(PathString path) => path.StartsWithSegments("/dapr") || path.StartsWithSegments("/chorus/topics");

    /// <summary>
    /// Probes of the host, the page itself, which holds no data and asks the person for the key, and what other nodes say, who sign it. Not why somebody halted the mesh.
    /// </summary>
    private static bool IsOpen(HttpRequest request) => request.Path.Value is "/health" or "/alive" or "/" || request.Path.StartsWithSegments("/console")
        || request.Path.StartsWithSegments("/chorus") && !(HttpMethods.IsGet(request.Method) && request.Path.StartsWithSegments("/chorus/halt"));
}
