using System.Collections.Concurrent;
using Dapr.Workflow;
using Dapr.Workflow.Wire;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Mesh.Testing;
using Mesh.Workflows.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Workflows.Tests;

/// <summary>A sidecar that fails as daprd 1.16 fails, on demand, and an app at it.</summary>
internal sealed class FakeSidecar : IAsyncDisposable
{
    private readonly List<IHost> _hosts = [];

    public Service Calls { get; } = new();

    public DaprWorkflowClient Client => _hosts[^1].Services.GetRequiredService<DaprWorkflowClient>();

    public static async Task<FakeSidecar> StartAsync(Action<Service>? prepare = null)
    {
        var fake = new FakeSidecar();
        prepare?.Invoke(fake.Calls);
        var server = WebApplication.CreateSlimBuilder();
        server.Logging.ClearProviders();
        server.WebHost.ConfigureKestrel(k => k.Listen(System.Net.IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        server.Services.AddGrpc();
        server.Services.AddSingleton(fake.Calls);
        var sidecar = server.Build();
        sidecar.MapGrpcService<Service>();
        sidecar.MapPost("/dapr.proto.runtime.v1.Dapr/Shutdown", fake.Calls.ShutdownAsync);
        await sidecar.StartAsync();
        fake._hosts.Add(sidecar);
        var app = Host.CreateEmptyApplicationBuilder(null);
        app.Configuration.AddInMemoryCollection([new("DAPR_GRPC_ENDPOINT", sidecar.Urls.Single())]);
        app.Services.AddMeshWorkflows(_ => { }, options =>
            (options.Settling, options.WatchPeriod, options.WatchPatience) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(50)));
        fake._hosts.Add(app.Build());
        await fake._hosts[^1].StartAsync();
        return fake;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            using var now = new CancellationTokenSource();
            await now.CancelAsync();
            await host.StopAsync(now.Token);
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }

    internal sealed class Service : TaskHubSidecarService.TaskHubSidecarServiceBase
    {
        private int _streams, _open, _hellos, _questions;

        public int Streams => Volatile.Read(ref _streams);
        public int Hellos => Volatile.Read(ref _hellos);
        public int Questions => Volatile.Read(ref _questions);
        public ConcurrentQueue<(string Id, string Event)> Raised { get; } = new();
        public Func<bool> IsWell { get; set; } = () => true;
        public Func<bool> IsHosted { get; set; } = () => true;
        public OrchestrationStatus Status { get; set; } = OrchestrationStatus.Running;

        /// <summary>Starts, ends and purges of instances, in order.</summary>
        public ConcurrentQueue<string> Orders { get; } = new();
        public bool Exists { get; set; } = true;

        /// <summary>For each order to end, how many streams there had been.</summary>
        public ConcurrentQueue<int> Shutdowns { get; } = new();

        /// <summary>Of another service of daprd: an empty gRPC answer.</summary>
        public async Task ShutdownAsync(HttpContext context)
        {
            Shutdowns.EnqueueAndRaise(Streams);
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(new byte[5]);
            context.Response.AppendTrailer("grpc-status", "0");
        }

        public override Task<Empty> Hello(Empty request, ServerCallContext context)
        {
            Interlocked.Increment(ref _hellos);
            Signals.Raise();
            return IsWell() ? Task.FromResult(new Empty()) : throw new RpcException(new(StatusCode.Internal, "not yet"));
        }

        public override async Task GetWorkItems(GetWorkItemsRequest request, IServerStreamWriter<WorkItem> responseStream, ServerCallContext context)
        {
            Interlocked.Increment(ref _streams);
            Interlocked.Increment(ref _open);
            Signals.Raise();
            await Task.Delay(Timeout.Infinite, context.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _open);
        }

        public override Task<GetInstanceResponse> GetInstance(GetInstanceRequest request, ServerCallContext context)
        {
            Interlocked.Increment(ref _questions);
            Signals.Raise();
            return Task.FromResult(new GetInstanceResponse { Exists = Exists, OrchestrationState = new() { InstanceId = request.InstanceId, OrchestrationStatus = Status } });
        }

        public override Task<CreateInstanceResponse> StartInstance(CreateInstanceRequest request, ServerCallContext context)
        {
            Orders.Enqueue($"start {request.Name} {request.InstanceId} {request.Input}");
            return Task.FromResult(new CreateInstanceResponse { InstanceId = request.InstanceId });
        }

        public override Task<TerminateResponse> TerminateInstance(TerminateRequest request, ServerCallContext context)
        {
            Orders.Enqueue($"terminate {request.InstanceId}");
            return Task.FromResult(new TerminateResponse());
        }

        public override Task<PurgeInstancesResponse> PurgeInstances(PurgeInstancesRequest request, ServerCallContext context)
        {
            Orders.Enqueue($"purge {request.InstanceId}");
            return Task.FromResult(new PurgeInstancesResponse { DeletedInstanceCount = 1, IsComplete = true });
        }

        public override async Task<GetInstanceResponse> WaitForInstanceCompletion(GetInstanceRequest request, ServerCallContext context)
        {
            await Task.Delay(Timeout.Infinite, context.CancellationToken);
            return new();
        }

        public override async Task<RaiseEventResponse> RaiseEvent(RaiseEventRequest request, ServerCallContext context)
        {
            // A question may overtake the stream. Refused now, the watchdog would end a stream that was never counted here.
            await Signals.UntilAsync(() => IsHosted() || Volatile.Read(ref _open) > 0).WaitAsync(context.CancellationToken);
            if (!IsHosted())
                throw new RpcException(new(StatusCode.Internal, "did not find address for actor dapr.internal.default.app.workflow"));
            Raised.EnqueueAndRaise((request.InstanceId, request.Name));
            return new();
        }
    }
}
