using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Notifications;

/// <summary><c>/governance/notifications</c>.</summary>
internal static class NotifyEndpoints
{
    public static void MapNotifications(this IEndpointRouteBuilder app) => app.MapPost("/governance/notifications/test", TestAsync).WithTags("Notifications")
        .WithSummary("Sends a test message to every receiver, and returns each result. Requires an admin's API key.").ProducesProblem(403).ProducesProblem(503);

    private static async Task<Ok<NotifyTestAnswer>> TestAsync(HttpRequest request, Notifier notifier, CancellationToken cancellationToken) =>
        request.Headers.ContainsKey(AdminMark.Header) ? TypedResults.Ok(await notifier.TestAsync(cancellationToken))
        : throw new ActRefusedException(ActCode.WrongRole, "Only an admin may send test messages. Ask the router with an admin's API key.");
}
