using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Notifications;

/// <summary><c>/governance/notifications</c>.</summary>
internal static class NotifyEndpoints
{
    public static void MapNotifications(this IEndpointRouteBuilder app) => app.MapPost("/governance/notifications/test", TestAsync).WithTags("Notifications")
        .WithSummary("Sends a test message to every receiver, and returns each result. Requires an admin's API key.").ProducesProblem(403).ProducesProblem(503);

    public static void MapBatchEnds(this IEndpointRouteBuilder app) =>
        app.MapPost("/governance/notifications/batches", AddBatchAsync).ExcludeFromDescription();

    private static async Task<IResult> AddBatchAsync(Stream body, GovernanceLedger ledger, Notifier notifier, CancellationToken aborted)
    {
        using var reader = new StreamReader(body);
        var signed = SignedAct.Parse<BatchEnd>(await reader.ReadToEndAsync(aborted)).Of(ledger.State.Configuration!);
        return ledger.State.Configuration!.RouterKeys(signed.Act.Router).Any(signed.Note.IsSignedBy)
            ? Results.StatusCode(notifier.Add(new(signed.Act)) ? StatusCodes.Status204NoContent : StatusCodes.Status503ServiceUnavailable)
            : throw new ActRefusedException(ActCode.WrongSignature, "Only a router of this mesh may report the end of a batch.");
    }

    private static async Task<Ok<NotifyTestAnswer>> TestAsync(HttpRequest request, Notifier notifier, CancellationToken cancellationToken) =>
        request.Headers.ContainsKey(AdminMark.Header) ? TypedResults.Ok(await notifier.TestAsync(cancellationToken))
        : throw new ActRefusedException(ActCode.WrongRole, "Only an admin may send test messages. Ask the router with an admin's API key.");
}
