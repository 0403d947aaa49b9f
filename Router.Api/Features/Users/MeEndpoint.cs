using Mesh.Platform.Keys;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Users;

/// <summary><c>GET /mesh/me</c>.</summary>
internal static class MeEndpoint
{
    public static void MapMe(this IEndpointRouteBuilder app) => app.MapGet("/mesh/me", Tell).Describe("Users", "Says who the caller is.");

    private static MeView Tell(HttpContext context)
    {
        var caller = Caller.Of(context);
        context.Response.Headers.CacheControl = "no-store";
        var name = Caller.IsOfSignIn(caller.Id) ? Authentication.KeyName(context) : caller.Name;
        var role = Authentication.KeyOf(context) is { Role: ApiKeyRole.Invitation } ? "invitation"
            : caller.IsGuest ? "guest" : Authentication.IsAdmin(context) ? "admin" : "user";
        return new(caller.Id, caller.Ids, name ?? UserIds.LocalName, role, Authentication.KeyName(context));
    }
}

/// <param name="Ids">With those of the users who were joined to this one.</param>
/// <param name="Role"><c>admin</c>, <c>user</c>, <c>guest</c> or <c>invitation</c>.</param>
/// <param name="Credential">The name of the key, machine, sign-in or guest. Null for the owner.</param>
internal sealed record MeView(string Id, IReadOnlyList<string> Ids, string Name, string Role, string? Credential);
