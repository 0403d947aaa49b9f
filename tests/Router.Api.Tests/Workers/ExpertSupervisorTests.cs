using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Router.Api.Tests.Workers;

/// <summary>One expert whose worker dies, whose actor moves or whose sidecar is lost.</summary>
public sealed class ExpertSupervisorTests
{
    [Theory, InlineData(TransportKind.Direct), InlineData(TransportKind.Actor)]
    public async Task When_its_worker_dies_a_running_step_fails_at_once_and_the_expert_comes_up_on_another(TransportKind transport)
    {
        var never = new TaskCompletionSource();
        var first = await WorkerHost.StartAsync(new InstantLoader { StepGate = never.Task });
        await using var second = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=second");
        await using var host = await RegistryHost.StartAsync(first, Checkout.Model("unix"), transport: transport);
        await host.HasPeersAsync("unix");
        var lost = host.Family.Peers;
        var running = host.StepAsync("unix");
        host.Actors.Worker = second;
        first.Lost = "its sidecar is gone";
        await first.Experts.RemoveAsync(ExpertId.Parse("unix"));
        // A turn that was under way may still say that its worker refuses it.
        var ended = await Record.ExceptionAsync(() => running);
        Assert.True(ended is ExpertUnreachableException || (await running).Status == StepStatus.Refused, $"{ended}");
        await host.Family.WaitForChangeAsync(lost, default).WaitAsync(TimeSpan.FromMinutes(1));
        await host.HasPeersAsync("unix");
        await host.ReachesAsync("unix", ExpertState.Ready);
        Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
        Assert.Equal("second", host.Status("unix").Worker);
        await first.DisposeAsync();
    }

    [Theory, InlineData(TransportKind.Direct), InlineData(TransportKind.Actor)]
    public async Task A_replica_with_a_name_of_its_own_gives_the_vote_of_its_expert(TransportKind kind)
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        using var metrics = new ExpertMetrics();
        var (spec, replica, options) = (WorkerHost.Spec("unix"), new ReplicaId(ExpertId.Parse("sam")), new RegistryOptions());
        IExpertTransport transport = kind == TransportKind.Direct
            ? new DirectTransport(worker, metrics, Options.Create(options), TimeProvider.System, NullLogger<DirectExpertChannel>.Instance)
            : new ActorTransport(worker, metrics, NullLogger<ActorExpertChannel>.Instance);
        using var residency = new Residency(TimeProvider.System);
        var supervisor = Supervise(spec, replica, worker, transport, residency, NullLogger.Instance);
        supervisor.Start();
        await Eventually.HoldsAsync(() => supervisor.Status.State == ExpertState.Ready);

        var peer = supervisor.Peer!;
        Assert.Equal((spec.Id, spec.Id, replica), (supervisor.Status.Id, peer.Id, peer.Replica));
        Assert.Equal((true, false), (worker.Experts.Find(replica.Name) is not null, worker.Experts.Find(spec.Id) is not null));
        var loop = new EnsembleTokenLoop(new SimulatedPool { Peers = [peer] }, new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        var token = await loop.RunAsync(new() { Prompt = new[] { 1 }, EndTokens = new HashSet<int>(), MaxTokens = 1, Only = spec.Id, Trace = true }).SingleAsync();
        Assert.Equal(spec.Id, Assert.Single(token.Trace!.Votes).Expert);
        await supervisor.StopAsync();
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public async Task A_stream_that_ends_is_a_warning_unless_the_mesh_is_halted(bool isHalted, int warnings)
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        using var metrics = new ExpertMetrics();
        var (spec, options, node, log) = (WorkerHost.Spec("unix"), new RegistryOptions(), new FakeNode(), new WarningCount());
        var direct = new DirectTransport(worker, metrics, Options.Create(options), TimeProvider.System, NullLogger<DirectExpertChannel>.Instance);
        using var residency = new Residency(TimeProvider.System);
        var supervisor = Supervise(spec, ReplicaId.FirstOf(spec.Id), worker, new GovernedTransport(direct, node), residency, log);
        supervisor.Start();
        await Eventually.HoldsAsync(() => supervisor.Status.State == ExpertState.Ready);
        var peer = supervisor.Peer;

        if (isHalted)
            await node.HaltAsync("halt", default);
        await worker.Experts.RemoveAsync(spec.Id);
        await Eventually.HoldsAsync(() => supervisor.Peer != peer);
        await supervisor.StopAsync();

        Assert.Equal(warnings, log.Count);
    }

    /// <summary>Of an expert that is always wanted.</summary>
    private static ExpertSupervisor Supervise(ExpertSpec spec, ReplicaId replica, WorkerHost worker, IExpertTransport transport, Residency residency, ILogger log) => new(
        spec, replica, isOwn: true, isCold: true,
        new(worker, transport, residency, new(), new(), TimeProvider.System, log, (_, _) => Task.FromResult<string?>(null), () =>
        {
            residency.Preload(spec.Id, evicts: false);
            return Task.CompletedTask;
        }));

    private sealed class WarningCount : ILogger<ExpertSupervisor>
    {
        public int Count { get; private set; }

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Count++;
    }

    [Fact]
    public async Task An_expert_that_moves_is_used_at_its_old_place_until_the_new_one_is_ready()
    {
        var loading = new TaskCompletionSource();
        var answering = new TaskCompletionSource();
        var loader = new InstantLoader { StepGate = answering.Task };
        await using var first = await WorkerHost.StartAsync(loader, "--Mesh:Worker:Name=first");
        await using var second = await WorkerHost.StartAsync(new InstantLoader { LoadGate = _ => loading.Task }, "--Mesh:Worker:Name=second");
        // The old stream is cut one call's time after the move, whatever is still asked there.
        await using var host = await RegistryHost.StartAsync(first, Checkout.Model("unix"), callTimeout: TimeSpan.FromMinutes(1));
        await host.HasPeersAsync("unix");
        var (unix, old) = (ExpertId.Parse("unix"), host.Family.Peers);
        host.Actors.Worker = second;
        // Its actor leaves as placement has it: the stream stays.
        await first.Experts.LeaveAsync(unix);
        await Eventually.HoldsAsync(() => second.Experts.Find(unix) is { State: ExpertState.Loading }, "the second worker loads");
        Assert.True(old == host.Family.Peers);
        var running = host.StepAsync("unix");
        loading.SetResult();
        await host.Family.WaitForChangeAsync(old, default).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["unix"], host.Family.Peers.Select(p => p.Id.Value));
        Assert.Equal("second", host.Status("unix").Worker);
        // What was asked there is answered there, and then it is gone.
        Assert.NotNull(first.Experts.Find(unix));
        answering.SetResult();
        Assert.Equal(StepStatus.Ok, (await running).Status);
        await Eventually.HoldsAsync(() => first.Experts.Find(unix) is null, "it has left the first worker");
        Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
    }

    [Theory, InlineData(10, ExpertState.Ready, 1), InlineData(0, ExpertState.Loading, 0)]
    public async Task Behind_the_actor_an_expert_that_moves_stays_ready_while_it_loads_until_the_grace_is_over(int graceMinutes, ExpertState meanwhile, int peers)
    {
        var loading = new TaskCompletionSource();
        await using var first = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=first");
        await using var second = await WorkerHost.StartAsync(new InstantLoader { LoadGate = _ => loading.Task }, "--Mesh:Worker:Name=second");
        await using var host = await RegistryHost.StartAsync(first, Checkout.Model("unix"), transport: TransportKind.Actor, moveGrace: TimeSpan.FromMinutes(graceMinutes));
        await host.HasPeersAsync("unix");
        host.Actors.Worker = second;
        await Eventually.HoldsAsync(() => second.Experts.Find(ExpertId.Parse("unix")) is { State: ExpertState.Loading }, "the second worker loads");
        // The second question shows that the first answer was taken in.
        var asked = host.Actors.Descriptions;
        await Eventually.HoldsAsync(() => host.Actors.Descriptions >= asked + 2, "the actor was asked twice more");
        Assert.Equal((meanwhile, peers), (host.Status("unix").State, host.Family.Peers.Length));
        loading.SetResult();
        await Eventually.HoldsAsync(() => host.Status("unix") is { State: ExpertState.Ready, Worker: "second" }, "it is ready on the second worker");
        await host.HasPeersAsync("unix");
        Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
    }

    [Fact]
    public async Task A_stream_that_works_outlives_the_sidecar()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await RegistryHost.StartAsync(worker, Checkout.Model("unix"));
        await host.HasPeersAsync("unix");
        var peers = host.Family.Peers;
        worker.Lost = "the sidecar is gone";
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
            await Task.Delay(10);
        }
        Assert.True(peers == host.Family.Peers);
    }

    [Fact]
    public async Task Behind_the_actor_a_lost_sidecar_is_a_lost_expert_until_it_is_back()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await RegistryHost.StartAsync(worker, Checkout.Model("unix"), transport: TransportKind.Actor);
        await host.HasPeersAsync("unix");
        worker.Lost = "the sidecar is gone";
        Assert.Contains("the sidecar is gone", (await host.ReachesAsync("unix", ExpertState.Unreachable)).Reason);
        await host.HasPeersAsync();
        worker.Lost = null;
        await host.HasPeersAsync("unix");
    }
}
