using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Ledger.Signing;
using Router.Api.Http.Json;
using Router.Api.Http.Security;

namespace Router.Api.Features.Governance;

/// <summary>
/// <c>/governance/owner</c>: the console on a development mesh's own computer pairs machines without a key of its own.
/// The router signs those acts as the development admin, and hands them to governance. All other acts need <see cref="OwnerSessions"/>.
/// </summary>
internal static class OwnerEndpoints
{
    public static void MapOwner(this IEndpointRouteBuilder app)
    {
        var owner = app.MapGroup("/governance/owner").ExcludeFromDescription();
        owner.MapGet("", TellAsync);
        Map<Invitation>("/machines/invitations");
        Map<MachineRevocation>("/machines/revocations");
        Map<KnockRefusal>("/pairing/refusals");
        Map<LanOrder>("/pairing/lan");

        void Map<T>(string path) where T : IAct<T> =>
            owner.MapPost(path, (HttpContext context, IMeshNode node, AppForwarder apps) => SendAsync<T>(context, node, apps, path));
    }

    internal static bool IsOwner(HttpContext context) => (Authentication.IsAdmin(context) || OwnerSessions.IsOwner(context)) && LocalPage.Sent(context);

    private static SigningKey? KeyFor(HttpContext context, IMeshNode node) =>
        IsOwner(context) ? DevelopmentAdmin.LoadKey(context.RequestServices.GetRequiredService<IConfiguration>(), node.Configuration) : null;

    private static async Task TellAsync(HttpContext context, IMeshNode node)
    {
        using var key = KeyFor(context, node);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString("member"u8, key?.Name);
            json.WriteEndObject();
        });
    }

    private static async Task SendAsync<T>(HttpContext context, IMeshNode node, AppForwarder apps, string path) where T : IAct<T>
    {
        using var key = KeyFor(context, node) ?? throw new HttpException(StatusCodes.Status403Forbidden,
            "Only the console on a development mesh's own computer may do this. Use `mesh pair` there.", code: "owner_required");
        var note = Sign<T>(await ForwardingEndpoints.ReadNoteAsync(context), key);
        var request = context.Request;
        request.Headers.Remove("Transfer-Encoding");
        (request.Path, request.Body, request.ContentLength) = ($"/governance{path}", new MemoryStream(note), note.Length);
        await apps.SendAsync(context, MeshApp.Governance);
    }

    private static byte[] Sign<T>(string text, SigningKey key) where T : IAct<T>
    {
        try
        {
            return Encoding.UTF8.GetBytes(SignedAct.Parse<T>(SignedNote.Sign(text, key).ToString()).Note.ToString());
        }
        catch (Exception fault) when (fault is FormatException or ActRefusedException)
        {
            throw ApiErrors.Invalid(null, fault.Message);
        }
    }
}
