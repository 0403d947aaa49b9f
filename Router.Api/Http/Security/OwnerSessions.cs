using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Ledger.Signing;

namespace Router.Api.Http.Security;

/// <summary>
/// The browsers that <c>mesh open</c> has signed in to a development mesh.
/// The secret comes in a header, because a browser would send a cookie to every port of localhost, and for other pages too.
/// </summary>
internal sealed class OwnerSessions(IConfiguration settings, IMeshNode node, TimeProvider time)
{
    /// <summary>In a request, the session's secret. In its response, whether that was accepted.</summary>
    public const string Header = "x-mesh-owner";

    public const string Path = "/mesh/owner", SessionPath = $"{Path}/session";

    private readonly OwnerSecrets _links = OwnerSecrets.Links(GovernanceOptions.DataFolder(settings), time);
    private readonly OwnerSecrets _sessions = OwnerSecrets.Sessions(GovernanceOptions.DataFolder(settings), time);
    private readonly Lock _gate = new();

    public static bool IsOwner(HttpContext context) => context.Items.ContainsKey(typeof(OwnerSessions));

    /// <summary>The local page signs in before it has any key.</summary>
    public static bool IsSignIn(HttpContext context) => context.Request.Path.Value is Path or SessionPath && LocalPage.Sent(context);

    /// <summary>A filter for the owner's endpoints. Not even an admin's API key opens them.</summary>
    public static ValueTask<object?> RequireAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        IsOwner(context.HttpContext) ? next(context)
            : throw Forbidden("owner_required", "Only the owner of a development mesh may do this. Run `mesh open` on the mesh's computer.");

    /// <returns>Null: this mesh has no owner.</returns>
    public SigningKey? LoadAdmin() => node.Genesis is { IsDevelopment: true } ? DevelopmentAdmin.LoadKey(settings, node.Configuration) : null;

    /// <summary>Takes the secret out of the request, so that nothing passes it on. With a wrong one, the request is an ordinary one.</summary>
    public void Identify(HttpContext context)
    {
        if (!context.Request.Headers.Remove(Header, out var secret))
            return;
        using var admin = LocalPage.Sent(context) ? LoadAdmin() : null;
        if (admin is not null && _sessions.IsValid(secret.ToString(), admin.Verifier))
            context.Items[typeof(OwnerSessions)] = secret.ToString();
        context.Response.OnStarting(() =>
        {
            context.Response.Headers[Header] = IsOwner(context) ? "true" : "false";
            context.Response.Headers.CacheControl = "no-store";
            return Task.CompletedTask;
        });
    }

    /// <returns>The secret of a new session, which replaces the request's own.</returns>
    public string SignIn(HttpContext context, string link)
    {
        if (!LocalPage.Sent(context))
            throw Forbidden("not_local", "This link works only at localhost, without a proxy. From elsewhere, forward the port with SSH.");
        using var admin = LoadAdmin();
        lock (_gate)
        {
            if (admin is null || !_links.IsValid(link, admin.Verifier) || !_links.Remove(link))
                throw Forbidden("invalid_link", "This link was already used, or it has expired. Run `mesh open` for a new one.");
            SignOut(context);
            return _sessions.Add(admin);
        }
    }

    public void SignOut(HttpContext context)
    {
        if (context.Items[typeof(OwnerSessions)] is string secret)
            _sessions.Remove(secret);
    }

    private static HttpException Forbidden(string code, string message) => new(StatusCodes.Status403Forbidden, message, code);
}
