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
        return new(caller.Id, caller.Ids, name ?? UserIds.LocalName, Authentication.IsAdmin(context) ? "admin" : "user", Authentication.KeyName(context));
    }
}

/// <param name="Ids">With those of the users who were joined to this one.</param>
/// <param name="Role"><c>user</c> or <c>admin</c>.</param>
/// <param name="Credential">The name of the key, machine or sign-in. Null where none is needed.</param>
internal sealed record MeView(string Id, IReadOnlyList<string> Ids, string Name, string Role, string? Credential);
