using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Platform.Files;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.Security;

namespace Router.Api.Features.Governance;

/// <summary>
/// <c>/governance/*</c>, <c>/ledger/*</c> and <c>/selfprompt/*</c>: one address serves people. A halt is taken by this router and the nodes it knows before governance is asked, and is in force
/// there whether governance answers or not. Its end is governance's matter: nothing goes on before the ledger has that.
/// </summary>
internal static class ForwardingEndpoints
{
    private const int MaxNoteBytes = 64 << 10;
    private static readonly string[] Reading = ["GET", "HEAD"], Acting = ["POST", "PUT", "DELETE"];

    public static void MapForwarding(this IEndpointRouteBuilder app)
    {
        Map("governance", MeshApp.Governance, [.. Reading, .. Acting]);
        Map("ledger", MeshApp.Governance, [.. Reading, .. Acting]);
        Map("selfprompt", MeshApp.SelfPrompt, Reading);
        Map("selfprompt", MeshApp.SelfPrompt, Acting).ForAdmins().WaitsForTheLease();
        // An answer tells of everybody's requests.
        Map("selfprompt/questions", MeshApp.SelfPrompt, Reading).ForAdmins();
        Map("governance/notifications", MeshApp.Governance, Acting).ForAdmins();

        RouteHandlerBuilder Map(string area, MeshApp to, string[] methods) =>
            app.MapMethods($"/{area}/{{**path}}", methods, (HttpContext context, AppForwarder apps) => apps.SendAsync(context, to)).ExcludeFromDescription();
    }

    /// <summary>A member has signed it, so it needs no user's key.</summary>
    public static void MapHalts(this IEndpointRouteBuilder app) => app.MapPost("/governance/halt", HaltAsync).ExcludeFromDescription();

    private static async Task HaltAsync(HttpContext context, IMeshNode node, NodeCalls nodes, AppForwarder apps)
    {
        var note = await ReadNoteAsync(context);
        Acknowledgement? taken = null;
        NodeRefusedException? refusal = null;
        try
        {
            taken = await node.HaltAsync(note, CancellationToken.None);   // whoever asked may leave: what was begun is ended
        }
        catch (NodeRefusedException refused)
        {
            refusal = refused;   // governance may know members that this node has not heard of yet; others may have a disk
        }
        var telling = refusal is { Status: < 500, IsOwnTrouble: false } ? Task.FromResult(new HaltDelivery([], [])) : nodes.HaltAsync(note, CancellationToken.None);
        try
        {
            await apps.SendAsync(context, MeshApp.Governance, isHalt: true);
            await telling;
        }
        catch (ApiException away) when (!context.Response.HasStarted)
        {
            var (reached, unreached) = await telling;
            // A replica is halted all the same, and its refusal says so.
            if (taken is null && reached.Count == 0)
                throw refusal!.Status >= 500 && !IsReplicaAlone(refusal) ? away : new HttpException(refusal.Status, refusal.Message, code: refusal.Code);
            context.Response.StatusCode = StatusCodes.Status200OK;
            await context.SendJsonAsync(json =>
            {
                json.WriteStartObject();
                json.WriteString("governance"u8, "unavailable"u8);
                json.WriteString("node"u8, node.Name);
                json.WriteBoolean("halted"u8, node.IsHalted);
                WriteNames("halts"u8, node.Halts);
                WriteNames("reached"u8, taken is null ? reached : [node.Name, .. reached]);
                WriteNames("unreached"u8, unreached);
                json.WriteBoolean("committed"u8, false);
                json.WriteEndObject();

                void WriteNames(ReadOnlySpan<byte> field, IEnumerable<string> names)
                {
                    json.WriteStartArray(field);
                    foreach (var name in names)
                        json.WriteStringValue(name);
                    json.WriteEndArray();
                }
            });
        }

        bool IsReplicaAlone(NodeRefusedException refused) => refused.IsOwnTrouble && (node.Fleet is not null || node.Refusal is not null);
    }

    /// <summary>The note, and the body as if it had not been read.</summary>
    public static async Task<string> ReadNoteAsync(HttpContext context)
    {
        var bytes = new byte[MaxNoteBytes + 1];
        var length = await context.Request.Body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, context.RequestAborted);
        if (length > MaxNoteBytes)
            throw new HttpException(StatusCodes.Status413PayloadTooLarge, $"A note must be at most {MaxNoteBytes} bytes.", code: "too_large");
        context.Request.Body = new MemoryStream(bytes, 0, length, writable: false);
        try
        {
            var note = TextFile.Decode(bytes.AsSpan(0, length), "The note");
            Secrecy.Check(note);
            return note;
        }
        catch (Exception fault) when (fault is InvalidDataException or ActRefusedException)
        {
            throw ApiErrors.Invalid(null, fault.Message);
        }
    }
}
