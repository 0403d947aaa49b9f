using Dapr.Sidecar.Errors;
using Dapr.Sidecar.Hosting;

namespace Dapr.Sidecar.PubSub;

/// <summary>/v1.0/publish</summary>
internal static class PubSubEndpoints
{
    public static IServiceCollection AddPubSub(this IServiceCollection services) => services
        .AddSingleton<MessageStore>()
        .AddSingleton<Broker>()
        .AddHostedService<Delivery>();

    public static void MapPubSub(this IEndpointRouteBuilder routes) => routes.MapMethods("/v1.0/publish/{pubSub}/{**topic}", ["POST", "PUT"], Publish);

    private static async Task<IResult> Publish(string pubSub, string? topic, HttpContext context, Broker broker, AppRegistry apps)
    {
        var app = apps.Of(context);
        byte[] data;
        try
        {
            data = await RequestBody.BytesAsync(context);
        }
        catch (BodyTooLarge)
        {
            throw new DaprError(500, "ERR_PUBSUB_PUBLISH_MESSAGE", $"error when publishing to topic {topic} in pubsub {pubSub}: stream too large");
        }
        if (string.IsNullOrEmpty(topic))
            throw Fallback.NoApp;
        var message = new PublishedData(app.AppId, pubSub, topic, data, context.Request.ContentType, Header(context, "traceparent"), Header(context, "tracestate"));
        await broker.PublishAsync(app, message, Metadata(context), context.RequestAborted);
        return Results.NoContent();
    }

    private static string? Header(HttpContext context, string name) => context.Request.Headers[name] is { Count: > 0 } values ? values[0] : null;

    /// <summary>metadata.* of the query.</summary>
    public static IReadOnlyDictionary<string, string> Metadata(HttpContext context)
    {
        const string prefix = "metadata.";
        var metadata = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, values) in context.Request.Query)
            if (name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
                metadata[name[prefix.Length..]] = values.ToString();
        return metadata;
    }
}
