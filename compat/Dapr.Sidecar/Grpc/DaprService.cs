using Dapr.Sidecar.Actors;
using Dapr.Sidecar.Components;
using Dapr.Sidecar.Grpc.Messages;
using Dapr.Sidecar.Hosting;
using Dapr.Sidecar.Metadata;
using Dapr.Sidecar.PubSub;
using Dapr.Sidecar.State;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Dapr.Sidecar.Grpc;

/// <summary>dapr.proto.runtime.v1.Dapr: what DaprClient calls. Metadata and pub/sub are here, state has a file of its own.</summary>
internal sealed partial class DaprService(AppRegistry apps, StateStores stores, ActorTable table, Broker broker, IReadOnlyList<Component> components) : Messages.Dapr.DaprBase
{
    public override async Task<Empty> PublishEvent(PublishEventRequest request, ServerCallContext context)
    {
        var app = App(context);
        var message = new PublishedData(app.AppId, request.PubsubName, request.Topic, request.Data.ToByteArray(), request.DataContentType, Trace(context, "traceparent"), Trace(context, "tracestate"));
        await broker.PublishAsync(app, message, Metadata(request.Metadata), context.CancellationToken);
        return new();
    }

    public override Task<GetMetadataResponse> GetMetadata(GetMetadataRequest request, ServerCallContext context)
    {
        var app = App(context);
        var response = new GetMetadataResponse { Id = app.AppId, RuntimeVersion = MetadataEndpoints.Version };
        var active = app.Actors.Types.Select(t => new ActiveActorsCount { Type = t, Count = table.CountOf(app, t) }).ToArray();
        response.ActiveActorsCount.AddRange(active);
        response.ActorRuntime = new() { RuntimeStatus = 2, HostReady = active.Length > 0, Placement = "placement: connected" };
        response.ActorRuntime.ActiveActors.AddRange(active);
        foreach (var component in components.Where(c => c.IsFor(app.AppId)))
        {
            var registered = new RegisteredComponents { Name = component.Name, Type = component.Type, Version = "v1" };
            registered.Capabilities.AddRange(MetadataEndpoints.Capabilities(component));
            response.RegisteredComponents.Add(registered);
        }
        foreach (var subscription in app.Presence?.Subscriptions ?? [])
        {
            var shown = new PubsubSubscription { PubsubName = subscription.PubSub, Topic = subscription.Topic, Rules = new(), DeadLetterTopic = subscription.DeadLetterTopic, Type = 2 };
            shown.Rules.Rules.Add(new PubsubSubscriptionRule { Path = subscription.Route });
            response.Subscriptions.Add(shown);
        }
        return Task.FromResult(response);
    }

    private AppInstance App(ServerCallContext context) => apps.Of(context.GetHttpContext());

    private static string? Trace(ServerCallContext context, string name) => context.RequestHeaders.GetValue(name);

    private static Dictionary<string, string> Metadata(IEnumerable<KeyValuePair<string, string>> metadata) => new(metadata, StringComparer.OrdinalIgnoreCase);
}
