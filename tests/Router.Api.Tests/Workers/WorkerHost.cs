using System.Collections.Concurrent;
using System.Reflection;
using Expert.Worker.Actors;
using Expert.Worker.Hosting;
using Expert.Worker.Streams;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ServiceDefaults;

namespace Router.Api.Tests.Workers;

/// <summary>A worker in this process, with its stream on a free port. Its actors' calls go to their handlers without Dapr.</summary>
internal sealed class WorkerHost : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<ExpertOwners.Owner, (ExpertHandler Handler, SemaphoreSlim Turn)> _actors = [];

    private WorkerHost(WebApplication app) => _app = app;

    public ModelRunner Experts => _app.Services.GetRequiredService<ModelRunner>();

    public IServiceProvider Services => _app.Services;

    public StreamTickets Tickets => _app.Services.GetRequiredService<StreamTickets>();

    /// <summary>Port of the sidecar's port.</summary>
    public int Port => new Uri(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Port;

    public string Key => _app.Services.GetRequiredService<WorkerIdentity>().Key;

    /// <summary>When set, calls fail with this reason as those to a lost sidecar do.</summary>
    public string? Lost { get; set; }

    /// <summary>What it says of signing its answers, when it does not do it; null: it does.</summary>
    public string? Unsigned { get; set; }

    /// <summary>How many it has sent.</summary>
    public int TokenizerPieces { get; private set; }

    public static Task<WorkerHost> StartAsync(IExpertLoader? loader = null, params string[] settings) => StartAsync(_ => { }, loader, settings);

    public static async Task<WorkerHost> StartAsync(Action<IServiceCollection> configure, IExpertLoader? loader, string[] settings)
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", $"--Mesh:Models={Path.Combine(Checkout.Root, "models")}", .. settings]);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<TimeProvider, RunningClock>().AddCleanStop();
        builder.AddExpertWorker();
        configure(builder.Services);
        if (loader is not null)
            builder.Services.AddSingleton(loader);
        var app = builder.Build();
        var host = new WorkerHost(app);
        app.Use((context, next) =>
        {
            if (host.Unsigned is { } said && context.Request.Headers.Remove(StreamContract.HeadsHeader) && said.Length > 0)
                context.Response.Headers[StreamContract.HeadsHeader] = said;
            return next(context);
        });
        app.MapExpertWorker();
        await app.StartAsync();
        return host;
    }

    public static ExpertSpec Spec(string model) => new() { Id = ExpertId.Parse(model), ModelPath = Checkout.Model(model), Threads = 1 };

    /// <summary>Has the expert loaded and ready.</summary>
    public async Task<ExpertStatus> LoadAsync(ExpertSpec spec)
    {
        await HandlerOf(spec.Id).ConfigureAsync(spec);
        await Experts.Find(spec.Id)!.Loading.WaitAsync(TimeSpan.FromMinutes(1));
        return await HandlerOf(spec.Id).DescribeAsync();
    }

    /// <summary>That of the actor of the shared type.</summary>
    public ExpertHandler HandlerOf(ExpertId name) => ActorOf(new(name, ExpertActorContract.ActorType)).Handler;

    public async Task<WorkerProfile> ProfileAsync()
    {
        var profile = _app.Services.GetRequiredService<OwnProfile>();
        await profile.Found;
        return await profile.ReadAsync(Services.GetRequiredService<ExpertOwners>().Experts);
    }

    public Task<RunnerNews> FollowAsync(NewsQuery query) => Lost is { } reason
        ? throw new InvalidOperationException(reason)
        : _app.Services.GetRequiredService<OwnProfile>().FollowAsync(query, default);

    /// <summary>One call at a time for each actor, as Dapr makes them.</summary>
    /// <returns>Null for a method without a result.</returns>
    public async Task<object?> CallAsync(string type, ReplicaId id, string method, object? argument)
    {
        if (Lost is { } reason)
            throw new ExpertUnreachableException(id.Name, reason);
        var ((handler, turn), called) = (ActorOf(new(id.Name, type)), typeof(ExpertHandler).GetMethod(method)!);
        await turn.WaitAsync();
        try
        {
            var call = (Task)called.Invoke(handler, BindingFlags.DoNotWrapExceptions, null, argument is null ? [] : [argument], null)!;
            await call;
            var result = called.ReturnType.GetProperty(nameof(Task<object>.Result))?.GetValue(call);
            TokenizerPieces += method == ExpertActorContract.Tokenizer && result is byte[] { Length: > 0 } ? 1 : 0;
            return result;
        }
        finally
        {
            turn.Release();
        }
    }

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private (ExpertHandler Handler, SemaphoreSlim Turn) ActorOf(ExpertOwners.Owner owner) =>
        _actors.GetOrAdd(owner, _ => (ExpertHandler.Create(_app.Services, owner, null, _ => Task.CompletedTask), new(1)));
}
