using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Ledger.Signing;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Store;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>
/// The browsers that <c>mesh open</c> has signed in to a development mesh.
/// The secret comes in a header, because a browser would send a cookie to every port of localhost, and for other pages too.
/// </summary>
/// <param name="shared">Where several routers keep the sessions. A link works only at the router in whose folder it was made.</param>
internal sealed class OwnerSessions(IConfiguration settings, IMeshNode node, LocalAccounts accounts, TimeProvider time, SqlState shared)
{
    /// <summary>In a request, the session's secret. In its response, whether that was accepted.</summary>
    public const string Header = "x-mesh-owner";

    public const string Path = "/mesh/owner", SessionPath = $"{Path}/session";

    private readonly OwnerSecrets _links = OwnerSecrets.Links(GovernanceOptions.DataFolder(settings), time);
    private readonly OwnerSecrets _sessions = OwnerSecrets.Sessions(GovernanceOptions.DataFolder(settings), time);
    private readonly bool _isShared = SharedDatabase.IsSet(settings);
    private readonly Lock _gate = new();

    public static bool IsOwner(HttpContext context) => context.Items.ContainsKey(typeof(OwnerSessions));

    /// <returns>Null: this mesh has no owner.</returns>
    public SigningKey? LoadAdmin() => node.Genesis is { IsDevelopment: true } ? DevelopmentAdmin.LoadKey(settings, node.Configuration) : null;

    /// <summary>Takes the secret out of the request, so that nothing passes it on. With a wrong one, the request is an ordinary one.</summary>
    public async ValueTask IdentifyAsync(HttpContext context)
    {
        if (!context.Request.Headers.Remove(Header, out var secret))
            return;
        using var admin = LocalPage.Sent(context) ? LoadAdmin() : null;
        if (admin is not null && await IsValidAsync(secret.ToString(), admin.Verifier, context.RequestAborted))
            context.Items[typeof(OwnerSessions)] = secret.ToString();
        context.Response.OnStarting(() =>
        {
            context.Response.Headers[Header] = IsOwner(context) ? "true" : "false";
            context.Response.Headers.CacheControl = "no-store";
            return Task.CompletedTask;
        });
    }

    /// <returns>The secret of a new session, which replaces the request's own.</returns>
    public async Task<string> SignInAsync(HttpContext context, string link)
    {
        if (!LocalPage.Sent(context))
            throw Forbidden("not_local", "This link works only at localhost, without a proxy. From elsewhere, forward the port with SSH.");
        // Root can read the data folder anyway, and forwards the ports of virtual machines.
        if (OwnerSecrets.AccountOf(link) is { } account && accounts.Of(context.Connection) is not (null or 0) and var caller && caller != account)
            throw Forbidden("invalid_link", "This link is for another account of this computer. `mesh open --print` makes one for any browser.");
        using var admin = LoadAdmin();
        lock (_gate)
        {
            if (admin is null || !_links.IsValid(link, admin.Verifier) || !_links.Remove(link))
                throw Forbidden("invalid_link", "This link was already used, or it has expired. Run `mesh open` for a new one.");
        }
        await SignOutAsync(context);
        if (!_isShared)
            lock (_gate)
                return _sessions.Add(admin);
        var (secret, note) = _sessions.Create(admin);
        await PutAsync(secret, note, context.RequestAborted);
        return secret;
    }

    public async Task SignOutAsync(HttpContext context)
    {
        if (context.Items[typeof(OwnerSessions)] is string secret && !_sessions.Remove(secret) && _isShared)
            await PutAsync(secret, "", context.RequestAborted);
    }

    private static string KeyOf(string secret) => $"owner-session-{ApiKeyFile.HashOf(secret)}";

    private async Task<bool> IsValidAsync(string secret, VerifierKey admin, CancellationToken cancellationToken) => _sessions.IsValid(secret, admin)
        || (_isShared && (await shared.ReadAsync<Session>(KeyOf(secret), cancellationToken)).Value is { Note: [_, ..] note }
            && _sessions.IsValid(secret, note, admin));

    private Task PutAsync(string secret, string note, CancellationToken cancellationToken) =>
        shared.PutAsync(KeyOf(secret), new Session(note), OwnerSecrets.SessionLifetime, cancellationToken);

    private static HttpException Forbidden(string code, string message) => new(StatusCodes.Status403Forbidden, message, code);

    /// <param name="Note">Signed by the admin, as in a session's file. Empty after the sign-out.</param>
    private sealed record Session(string Note);
}
