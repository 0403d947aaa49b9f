using System.Net;
using System.Threading.Channels;
using Mesh.Joining.Dialling;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Mesh.Bench.Size.Players;

/// <summary>One Kestrel for all machines of a process, because each Kestrel has a thread and a pool of memory. A connection names the machine that it belongs to.</summary>
internal sealed class SharedKestrel : IConnectionListenerFactory, IConnectionListener, IHttpApplication<SharedKestrel.Request>
{
    private readonly Channel<ConnectionContext> _dialled = Channel.CreateUnbounded<ConnectionContext>();
    private readonly Lock _gate = new();
    private Task? _started;

    internal sealed record Request(Func<Task> Process, Action<Exception?> End);

    private sealed record Application(Func<IFeatureCollection, Request> Begin);

    public EndPoint EndPoint { get; private set; } = new DialledEndPoint();

    /// <param name="onStart">Called when the machine begins to serve, which is once the mesh has let it in.</param>
    public IServer ServerOf(IServiceProvider machine, Action onStart) => new Server(this, machine, onStart);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        EndPoint = endpoint;
        return ValueTask.FromResult<IConnectionListener>(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => await _dialled.Reader.ReadAsync(cancellationToken);

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

    public ValueTask DisposeAsync() => default;

    public Request CreateContext(IFeatureCollection contextFeatures) => contextFeatures.GetRequiredFeature<Application>().Begin(contextFeatures);

    public Task ProcessRequestAsync(Request context) => context.Process();

    public void DisposeContext(Request context, Exception? exception) => context.End(exception);

    /// <summary>With the limits of the first machine. It runs until the process ends.</summary>
    private Task StartAsync(IServiceProvider machine)
    {
        lock (_gate)
            return _started ??= new KestrelServer(machine.GetRequiredService<IOptions<KestrelServerOptions>>(), this, NullLoggerFactory.Instance).StartAsync(this, default);
    }

    private sealed class Server(SharedKestrel shared, IServiceProvider machine, Action onStart) : IServer
    {
        public IFeatureCollection Features { get; } = new FeatureCollection();

        public async Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken) where TContext : notnull
        {
            await shared.StartAsync(machine);
            var listener = await machine.GetRequiredService<IConnectionListenerFactory>().BindAsync(new DialledEndPoint(), cancellationToken);
            _ = PassOnAsync(listener, new(features =>
            {
                var context = application.CreateContext(features);
                return new(() => application.ProcessRequestAsync(context), fault => application.DisposeContext(context, fault));
            }));
            onStart();
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
        }

        private async Task PassOnAsync(IConnectionListener listener, Application application)
        {
            while (await listener.AcceptAsync() is { } connection)
            {
                connection.Features.Set(application);
                shared._dialled.Writer.TryWrite(connection);
            }
        }
    }
}
