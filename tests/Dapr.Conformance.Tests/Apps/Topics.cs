using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Dapr.Conformance.Tests.Apps;

public sealed record Order(string Id, int Count);

/// <summary>The subscriptions of the test app; each writes <c>{topic} {body}</c> into the journal and answers as its name says.</summary>
internal static class Topics
{
    public const string PubSub = "pubsub";

    public static void Map(WebApplication app)
    {
        Take(app, "plain", "{}");
        Take(app, "empty", "");
        Take(app, "success", """{"status":"SUCCESS"}""");
        Take(app, "odd-status", """{"status":"whatever"}""");
        Take(app, "retry", """{"status":"RETRY"}""");
        Take(app, "drop", """{"status":"DROP"}""", deadLetter: "dead-drop");
        Take(app, "retry-dead", """{"status":"RETRY"}""", deadLetter: "dead-retry");
        Take(app, "broken", "no", status: 500);
        Take(app, "broken-dead", "no", deadLetter: "dead-broken", status: 500);
        Take(app, "unknown", "", deadLetter: "dead-unknown", status: 404);
        Take(app, "text-answer", "this is no JSON");
        Take(app, "dead-drop", "{}");
        Take(app, "dead-retry", "{}");
        Take(app, "dead-broken", "{}");
        Take(app, "dead-unknown", "{}");
        Take(app, "secret", "{}");
        app.MapPost("/raw", context => NoteAsync(context, "raw", "{}", 200)).WithTopic(PubSub, "raw", enableRawPayload: true);
        app.MapPost("/typed/order", (Order order, Journal journal) => journal.Add($"order {order.Id} {order.Count}")).WithTopic(PubSub, "order");
        var flaky = 0;
        app.MapPost("/flaky", context => NoteAsync(context, "flaky", "{}", Interlocked.Increment(ref flaky) <= 2 ? 500 : 200)).WithTopic(PubSub, "flaky");
    }

    private static void Take(WebApplication app, string topic, string answer, string? deadLetter = null, int status = 200) =>
        app.MapPost($"/take/{topic}", context => NoteAsync(context, topic, answer, status)).WithTopic(new TopicOptions { PubsubName = PubSub, Name = topic, DeadLetterTopic = deadLetter });

    private static async Task NoteAsync(HttpContext context, string topic, string answer, int status)
    {
        using var reader = new StreamReader(context.Request.Body);
        context.RequestServices.GetRequiredService<Journal>().Add($"{topic} {await reader.ReadToEndAsync()}");
        context.Response.StatusCode = status;
        await context.Response.WriteAsync(answer);
    }
}
