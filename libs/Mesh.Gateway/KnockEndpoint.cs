using System.Text;
using System.Text.Json;
using Mesh.Contracts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Joining;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Gateway;

/// <summary>Takes a machine's knock to governance. The gateway signs it, because only the gateway knows the address that the limits go by.</summary>
public static class KnockEndpoint
{
    private const int MaxBodyBytes = 1024;

    public static void MapKnocks(this IEndpointRouteBuilder app) => app.MapPost("/knocks", KnockAsync).WithMetadata(new GatewayPortOnly()).AllowAnonymous();

    private static async Task<IResult> KnockAsync(
        HttpContext context, [FromServices] GatewayListener listener, [FromServices] IMeshNode node, [FromServices] NodeSleep sleep, [FromServices] ActForwarder acts)
    {
        if (ProtocolCheck.RefusePeer(context, "the machine", MeshProtocol.Home) is { } refusal)
            return refusal;
        if (!listener.IsLan)
            return Results.Problem(PairingView.Off, statusCode: StatusCodes.Status409Conflict);
        var body = new byte[MaxBodyBytes + 1];
        var length = await context.Request.Body.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, context.RequestAborted);
        if (length > MaxBodyBytes)
            return Results.Problem($"A knock has at most {MaxBodyBytes} bytes.", statusCode: StatusCodes.Status413PayloadTooLarge);
        try
        {
            var asked = JsonSerializer.Deserialize(body.AsSpan(0, length), PairingJson.Default.KnockRequest) ?? throw new JsonException();
            var knock = new Knock(node.Configuration!.Mesh, node.Name, $"{context.Connection.RemoteIpAddress}", asked.Machine, asked.Key, asked.Commitment, asked.Nonce);
            using var note = new MemoryStream(Encoding.UTF8.GetBytes(node.Sign(SignedAct.TextOf(knock))!.ToString()));
            sleep.Wake();
            return await acts.SendAsync(null, "pairing/knocks", note, context.RequestAborted);
        }
        catch (Exception fault) when (fault is JsonException or ActRefusedException or FormatException)
        {
            return Results.Problem(fault is JsonException ? "A knock is JSON with machine, key and commitment." : fault.Message, statusCode: StatusCodes.Status400BadRequest);
        }
    }
}
