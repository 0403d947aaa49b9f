using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>What handlers ask about the <see cref="MeshIdentity"/> of a request.</summary>
internal static class Authentication
{

    public const string ForeignHost = PageRules.ForeignHost, ForeignOrigin = PageRules.ForeignOrigin;

    extension(MeshIdentity)
    {
        /// <returns>Null: nobody was identified.</returns>
        public static MeshIdentity? Of(HttpContext context) => context.User.Identity as MeshIdentity;
    }

    public static bool IsAdmin(HttpContext context) => MeshIdentity.Of(context) is { IsAdmin: true };

    /// <summary>Whose key, door or account it was; null for the owner.</summary>
    public static string? KeyName(HttpContext context) => KeyOf(context)?.Name;

    /// <inheritdoc cref="KeyName"/>
    public static ApiKey? KeyOf(HttpContext context) => MeshIdentity.Of(context)?.Key;

    /// <summary>For a route on which only some requests need that role.</summary>
    /// <exception cref="ApiException">403.</exception>
    public static void RequireAdmin(HttpContext context)
    {
        if (AdminRefusal(context) is { } refusal)
            throw refusal;
    }

    /// <returns>Null: the caller is an admin.</returns>
    public static ApiException? AdminRefusal(HttpContext context)
    {
        if (IsAdmin(context))
            return null;
        var name = KeyName(context);
        return Caller.Of(context).IsGuest ? GuestRefusal(context) : new HttpException(
            StatusCodes.Status403Forbidden,
            DoorRequests.MachineOf(context) is not null ? "This needs the admin role, but a machine's door has the role user. Do it at the mesh's router."
            : MeshIdentity.Of(context)?.Kind == CredentialKind.SignIn
                ? $"'{name}' does not have the admin role. {context.RequestServices.GetRequiredService<ICompanySignIn>().AdminRule}"
            : $"The API key '{name}' does not have the admin role. The mesh's operator can grant it with: mesh api-keys role {name} admin",
            code: "admin_required");
    }

    public static ApiException GuestRefusal(HttpContext context) => new HttpException(
        StatusCodes.Status403Forbidden,
        "A guest may only ask and list models. " + (KeyOf(context) is { Role: ApiKeyRole.Invitation }
            ? "This key is an invitation. Open its link in a browser, or trade it for a key of your own with POST /mesh/me/key."
            : "For more, send an API key. If this mesh or machine is yours, use the `mesh` command or `mesh open` in the account that runs it."),
        code: "key_required");
}
