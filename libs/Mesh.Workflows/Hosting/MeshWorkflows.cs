using Dapr.Common.Serialization;
using Dapr.Workflow;
using Dapr.Workflow.Worker;
using Grpc.Net.ClientFactory;
using Mesh.Workflows.Ledger;
using Mesh.Workflows.Payloads;
using Mesh.Workflows.Sidecar;
using Mesh.Workflows.Tracking;
using Mesh.Workflows.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Mesh.Workflows.Hosting;

/// <summary>The official Dapr.Workflow, with what it lacks put around it.</summary>
/// <remarks>
/// A workflow must tolerate these faults of daprd 1.16, which the embedded sidecar does not have.
/// <list type="table">
/// <item><term>the sidecar dies while a workflow advances</term><description>a finished step can run again, and a child can miss its start</description></item>
/// <item><term>an app's first or last workflow host comes or goes</term><description>calls fail for seconds, and an event can come twice</description></item>
/// <item><term>the last host dies as a workflow wakes</term><description>daprd can lock up; the library then ends it, so that it is restarted</description></item>
/// <item><term>two hosts share a sidecar</term><description>a workflow can stall for minutes</description></item>
/// <item><term>SendEvent, detached workflows</term><description>retry forever; raise the event in an activity</description></item>
/// <item><term>terminating a suspended workflow</term><description>never returns</description></item>
/// <item><term>timers</term><description>fire up to a second early</description></item>
/// <item><term>more than 20 continue-as-new in a row; a child id that is taken</term><description>fails or waits (read in daprd's source, not tested)</description></item>
/// <item><term>a thousand workflows at once on SQLite</term><description>need a longer busyTimeout</description></item>
/// <item><term>listing instances and reading histories</term><description>is not supported</description></item>
/// </list>
/// </remarks>
public static class MeshWorkflows
{
    /// <summary>The package's own name of its gRPC client.</summary>
    private const string ClientName = "TaskHubSidecarServiceClient";

    /// <summary>
    /// A worker and a client of workflows. Around the package's own: a ledger, so that a step whose result was lost with the stream or the sidecar is not run again while this
    /// process lives; bounds on payloads; client calls that wait for a worker, and starts that may be repeated with their id; streams that open only on a sidecar that is
    /// well; a watchdog; a stop that finishes what was begun.
    /// </summary>
    /// <remarks>
    /// Without <see cref="MeshWorkflowOptions.StateStore"/> a step may run twice when this process dies before the sidecar has stored its result, on daprd 1.16 in rare moments
    /// also after its workflow has seen the result. The watchdog knows the workflows that this process scheduled, waits for, or ran an episode of;
    /// a service that is started again waits for those it cares for, or lists them as its <see cref="IRequiredWorkflows"/>.
    /// </remarks>
    public static IServiceCollection AddMeshWorkflows(this IServiceCollection services, Action<WorkflowRuntimeOptions> configure, Action<MeshWorkflowOptions>? more = null)
    {
        var options = new MeshWorkflowOptions();
        more?.Invoke(options);
        services.AddDaprWorkflow(configure);
        services.AddSingleton(options);
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(new ActivityLedger(options.LedgerEntries)).AddSingleton<StoredResults>();
        services.AddSingleton<SidecarConnection>().AddSingleton<WorkItemStreams>().AddSingleton<Completions>().AddSingleton<ClientRetries>().AddSingleton<WatchedWorkflows>().AddSingleton<SidecarInterceptor>();
        services.AddSingleton<WorkflowRestarts>();
        services.AddHostedService<Watchdog>().AddHostedService<Drain>();
        Decorate<IWorkflowsFactory>(services, (inner, provider) => new LedgerFactory(inner, provider.GetRequiredService<ActivityLedger>(), provider.GetRequiredService<StoredResults>()));
        Decorate<IDaprSerializer>(services, (inner, _) => new BoundedSerializer(inner, options.MaxPayloadBytes));
        services.PostConfigure<GrpcClientFactoryOptions>(ClientName, client =>
        {
            client.ChannelOptionsActions.Add(channel => channel.HttpHandler = Handler());
            client.InterceptorRegistrations.Add(new(InterceptorScope.Channel, provider => provider.GetRequiredService<SidecarInterceptor>()));
        });
        return services;
    }

    /// <summary>
    /// A stalled wire is given up after 24 s, not 90. daprd hangs up at a third ping without traffic between; the worker's Hello comes every 30 s.
    /// The handler wakes four times in the shorter of the two spans.
    /// </summary>
    private static SocketsHttpHandler Handler() => new()
    {
        EnableMultipleHttp2Connections = true,
        ConnectTimeout = TimeSpan.FromSeconds(5),
        PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        KeepAlivePingDelay = TimeSpan.FromSeconds(12),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(12),
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
    };

    private static void Decorate<T>(IServiceCollection services, Func<T, IServiceProvider, T> around)
        where T : class
    {
        var inner = services.Last(s => s.ServiceType == typeof(T));
        services.Replace(ServiceDescriptor.Singleton(provider => around(
            (T)(inner.ImplementationInstance ?? inner.ImplementationFactory?.Invoke(provider) ?? ActivatorUtilities.CreateInstance(provider, inner.ImplementationType!)), provider)));
    }
}
