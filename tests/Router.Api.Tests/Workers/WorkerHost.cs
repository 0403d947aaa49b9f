using Expert.Worker.Actors;
using Expert.Worker.Experts;
using Expert.Worker.Hosting;
using Expert.Worker.Streams;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Router.Api.Tests.Workers;

/// <summary>
/// A worker in this process, its stream on a free port, and in place of the sidecar this object: it calls what the expert's actor calls.
/// </summary>
internal sealed class WorkerHost : IExpertActors, IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly Dictionary<ExpertId, StepBatch> _batches = [];
    private readonly SemaphoreSlim _turn = new(1);
    private readonly PendingEmbeddings _embeddings = new(TimeSpan.FromMilliseconds(1), TimeProvider.System);

    private WorkerHost(WebApplication app) => _app = app;

    public ExpertHost Experts => _app.Services.GetRequiredService<ExpertHost>();

    public StreamTickets Tickets => _app.Services.GetRequiredService<StreamTickets>();

    /// <summary>Port of the sidecar's port.</summary>
    public int Port => new Uri(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Port;

    private WorkerIdentity Identity => _app.Services.GetRequiredService<WorkerIdentity>();

    /// <summary>When set, calls fail with this reason as those to a lost sidecar do.</summary>
    public string? Lost { get; set; }

    /// <summary>What it says of signing its answers, when it does not do it; null: it does.</summary>
    public string? Unsigned { get; set; }

    /// <summary>How many it has sent.</summary>
    public int TokenizerPieces { get; private set; }

    /// <summary>Longest turn of Step.</summary>
    public TimeSpan Turn { get; set; } = TimeSpan.FromMilliseconds(250);

    public static async Task<WorkerHost> StartAsync(IExpertLoader? loader = null, params string[] settings)
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", $"--Mesh:Models={Path.Combine(Checkout.Root, "models")}", .. settings]);
        builder.Logging.ClearProviders();
        builder.AddExpertWorker();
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
        await Experts.Ensure(spec).Loading.WaitAsync(TimeSpan.FromMinutes(1));
        return await DescribeAsync(new(spec.Id), CancellationToken.None);
    }

    public Task<ExpertStatus> ConfigureAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        TurnAsync(replica.Name, () => Describe(Experts.Ensure(spec with { Id = replica.Name }, again: true)));

    public Task<ExpertStatus> InspectAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        TurnAsync(replica.Name, () => Describe(Experts.Inspect(spec with { Id = replica.Name })));

    public async Task<ExpertStatus> UnloadAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
        Fail(replica.Name);
        await Experts.UnloadAsync(replica.Name);
        return await DescribeAsync(replica, cancellationToken);
    }

    public Task<ExpertStatus> DescribeAsync(ReplicaId replica, CancellationToken cancellationToken) => TurnAsync(replica.Name, () => Experts.Find(replica.Name) is { } hosted
        ? Describe(hosted)
        : new ExpertStatus { Id = replica.Name, State = ExpertState.Unknown, Worker = Identity.Name });

    public Task<StreamAdmission> AdmitAsync(ReplicaId replica, CancellationToken cancellationToken) => TurnAsync(replica.Name, () =>
    {
        var (ticket, expires) = Tickets.Issue(replica.Name, "test");
        return new StreamAdmission(Identity.StreamUrlOf(replica.Name)!, ticket, expires);
    });

    public async Task<byte[]> StepAsync(ReplicaId replica, byte[] batch, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            Fail(replica.Name);
            if (!_batches.TryGetValue(replica.Name, out var steps))
                _batches[replica.Name] = steps = new StepBatch(Turn, TimeSpan.FromMilliseconds(5), TimeProvider.System);
            var hosted = Experts.Find(replica.Name) ?? throw new ExpertUnreachableException(replica.Name, "It has no specification: configure it first.");
            return await steps.RunAsync(hosted, batch);
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task ReleaseAsync(ReplicaId replica, byte[] sessions, CancellationToken cancellationToken) => TurnAsync(replica.Name, () =>
    {
        for (var i = 0; i < sessions.Length; i += 8)
            Experts.Find(replica.Name)!.Release(new SessionId(BitConverter.ToUInt64(sessions, i)));
        return true;
    });

    public async Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            Fail(replica.Name);
            return await _embeddings.RunAsync(Experts.Find(replica.Name)!, texts);
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        _app.Services.GetRequiredService<ModelIdentities>().OfAsync(Experts.Find(replica.Name)!);

    public async Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken)
    {
        Fail(replica.Name);
        var piece = await _app.Services.GetRequiredService<TokenizerSender>().TurnAsync(Experts.Find(replica.Name)!, offset);
        TokenizerPieces += piece.Length > 0 ? 1 : 0;
        return piece;
    }

    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
        Fail(replica.Name);
        return Experts.RemoveAsync(replica.Name);
    }

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private ExpertStatus Describe(HostedExpert expert) => expert.Describe(Identity.Name, Identity.StreamUrlOf(expert.Spec.Id));

    private Task<T> TurnAsync<T>(ExpertId expert, Func<T> turn)
    {
        Fail(expert);
        return Task.FromResult(turn());
    }

    private void Fail(ExpertId expert)
    {
        if (Lost is { } reason)
            throw new ExpertUnreachableException(expert, reason);
    }
}
