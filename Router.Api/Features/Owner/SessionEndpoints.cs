using Mesh.Contracts.Requests;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Operations;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Options;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Owner;

/// <summary>
/// <c>/mesh/owner</c>: a browser signs in, and has its acts signed with the keys in the data folder.
/// It hands them to governance as any member does, so the rules and the ledger know nothing of an owner.
/// </summary>
internal static class SessionEndpoints
{
    public const string Tag = "Owner";

    /// <summary>What the console does. If the router signed any text, a session could sign its own extension.</summary>
    private static readonly Dictionary<string, Action<string>> Checks = new(
    [
        CheckOf<Proposal>(), CheckOf<Vote>(), CheckOf<Withdrawal>(), CheckOf<HaltOrder>(), CheckOf<ResumeOrder>(),
        CheckOf<Invitation>(), CheckOf<MachineRevocation>(), CheckOf<KnockRefusal>(), CheckOf<LanOrder>(),
    ]);

    public static void MapOwnerSessions(this IEndpointRouteBuilder app)
    {
        app.MapGet(OwnerSessions.Path, Tell).Describe(Tag, "Says whether the mesh has an owner, and whether that is the caller.");
        app.MapPost(OwnerSessions.SessionPath, SignInAsync).Accepts<SignInRequest>("application/json")
            .Describe(Tag, "Trades a link of `mesh open` for a session, once. Only the console on localhost may ask.", 403);
        app.MapDelete(OwnerSessions.SessionPath, SignOutAsync).For(Access.OwnerSession)
            .Produces(StatusCodes.Status204NoContent).Describe(Tag, "Ends the owner's session.", 403);
        app.MapPost($"{OwnerSessions.Path}/signatures", SignAsync).For(Access.OwnerSession)
            .Accepts<SignatureRequest>("application/json").Describe(Tag, "Signs an act as a development member. Needs the owner's session.", 403);
    }

    private static OwnerView Tell(
        HttpContext context, OwnerSessions sessions, IMeshNode node, IConfiguration settings, IOptions<GovernanceOptions> options)
    {
        // Read first: a genesis that arrives during this call must not look like a mesh without an owner.
        var isStarting = options.Value is { Enabled: true, Development: true } && node.Configuration is null;
        using var admin = sessions.LoadAdmin();
        var members = OwnerSessions.IsOwner(context) ? node.Configuration!.Members.Select(member => member.Name).Where(HasKey) : [];
        return new(admin is not null, isStarting, [.. members]);

        bool HasKey(string name)
        {
            using var key = DevelopmentAdmin.LoadKey(settings, node.Configuration, name);
            return key is not null;
        }
    }

    private static async Task<OwnerSession> SignInAsync(HttpContext context, OwnerSessions sessions) =>
        new(await sessions.SignInAsync(context, await RequestBody.ReadAsync(context, body => body.RequiredText("link", 512))));

    private static async Task<IResult> SignOutAsync(HttpContext context, OwnerSessions sessions)
    {
        await sessions.SignOutAsync(context);
        return Results.NoContent();
    }

    private static async Task<SignedText> SignAsync(HttpContext context, IMeshNode node, IConfiguration settings)
    {
        var (text, member) = await RequestBody.ReadAsync(context,
            body => (body.RequiredText("text", SignedAct.MostBytes), body.RequiredText("member", VerifierKey.MostNameCharacters)));
        var check = Checks.GetValueOrDefault(text.Split('\n')[0]) ?? throw ApiErrors.Invalid("text", "The router does not sign such a text.");
        using var key = DevelopmentAdmin.LoadKey(settings, node.Configuration, member)
            ?? throw ApiErrors.Invalid("member", "The data folder does not have this member's key.");
        try
        {
            Secrecy.Check(text);
            var note = SignedNote.Sign(text, key).ToString();
            check(note);
            return new(note);
        }
        catch (Exception fault) when (fault is FormatException or ActRefusedException)
        {
            throw ApiErrors.Invalid("text", fault.Message);
        }
    }

    private static KeyValuePair<string, Action<string>> CheckOf<T>() where T : IAct<T> =>
        new($"mesh-{T.Kind}/v1", note => SignedAct.Parse<T>(note));
}
