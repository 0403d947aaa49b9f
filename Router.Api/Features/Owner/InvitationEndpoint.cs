using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Owner;

/// <summary><c>POST /mesh/me/key</c>. One link serves many people, and each becomes a user of their own, with the invitation's limits.</summary>
internal static class InvitationEndpoint
{
    /// <summary>More devices than a household or a team has. Whoever finds a link cannot fill the file of keys.</summary>
    public const int MaxKeys = 200;

    public static void MapInvitations(this IEndpointRouteBuilder app) =>
        app.MapPost("/mesh/me/key", AcceptAsync).AddEndpointFilter(KeyEndpoints.ExplainAsync)
            .Describe("Users", "Trades the invitation that the request shows as its key for the key of a new user.", 403, 409);

    private static async Task<InvitedKey> AcceptAsync(HttpContext context, IMeshNode node)
    {
        if (Authentication.KeyOf(context) is not { Role: ApiKeyRole.Invitation } invitation)
            throw new HttpException(StatusCodes.Status403Forbidden,
                "Send an invitation as the key, such as the one in the link of `mesh serve --host`.", "invitation_required");
        var store = KeyEndpoints.StoreOf(context);
        var taken = (await store.ListAsync(context.RequestAborted)).Select(one => one.Key.Name).ToHashSet();
        // A random part, because people may scan at the same time, and a number would be that of a revoked key.
        var start = $"{invitation.Name[..Math.Min(invitation.Name.Length, 56)]}-";
        if (taken.Count(name => name.StartsWith(start, StringComparison.Ordinal)) >= MaxKeys)
            throw new HttpException(StatusCodes.Status409Conflict,
                $"This invitation has made {MaxKeys} keys. Ask the mesh's operator for a key.", "too_many_keys");
        var name = Enumerable.Range(0, int.MaxValue).Select(_ => start + Guid.NewGuid().ToString("n")[..6])
            .First(name => !taken.Contains(name) && node.Configuration?.Security?.IsRevoked(name) != true);
        context.Response.Headers.CacheControl = "no-store";
        return new(name, await store.AddAsync(name, ApiKeyRole.User, invitation.Limits, null, context.RequestAborted));
    }
}
