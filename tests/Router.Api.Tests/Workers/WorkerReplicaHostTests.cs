using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Mesh.Store.Settings;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Workers;

/// <summary>One expert whose worker dies, whose actor moves or whose sidecar is lost.</summary>
public sealed class WorkerReplicaHostTests
{
    [Theory, InlineData(TransportKind.Direct), InlineData(TransportKind.Actor)]
    public async Task When_its_worker_dies_a_running_step_fails_at_once_and_the_expert_comes_up_on_another(TransportKind transport)
    {
        var never = new TaskCompletionSource();
        var first = await WorkerHost.StartAsync(new InstantLoader { StepGate = never.Task });
        await using var second = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=second");
        await using var host = await DirectoryHost.StartAsync(first, Checkout.Model("unix"), transport: transport);
        await host.HasPeersAsync("unix");
        var lost = host.Family.Peers;
        var running = host.StepAsync("unix");
        first.Lost = "its sidecar is gone";
        await first.Experts.RemoveAsync(ExpertId.Parse("unix"));
        // A turn that was under way may still say that its worker refuses it.
        var ended = await Record.ExceptionAsync(() => running);
        Assert.True(ended is ExpertUnreachableException || (await running).Status == StepStatus.Refused, $"{ended}");
        // Any earlier, the step itself could reach the second worker and be answered.
        host.Sidecar.Shared = second;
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
        await using var first = await WorkerHost.StartAsync(new InstantLoader());
        await using var second = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=second");
        await using var host = await DirectoryHost.StartAsync(first, "", transport: kind);
        var (spec, replica) = (WorkerHost.Spec("unix") with { Replicas = 2 }, ExpertId.Parse("unix.2"));
        host.Sidecar.Add(second);
        await host.Directory.RegisterAsync(spec, default);
        await host.HasPeersAsync("unix", "unix");
        var peer = host.Family.Peers[1];
        Assert.Equal(replica, peer.Replica.Name);
        Assert.NotEqual(host.Family.Peers[0].Host, peer.Host);

        var loop = new EnsembleTokenLoop(new SimulatedPool { Peers = [peer] }, new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        var token = await loop.RunAsync(new() { Prompt = new[] { 1 }, EndTokens = new HashSet<int>(), MaxTokens = 1, Only = spec.Id, Trace = true }).SingleAsync();
        Assert.Equal(spec.Id, Assert.Single(token.Trace!.Votes).Expert);
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public async Task A_stream_that_ends_is_a_warning_unless_the_mesh_is_halted(bool isHalted, int warnings)
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Checkout.Model("unix"));
        await host.HasPeersAsync("unix");
        var peers = host.Family.Peers;
        if (isHalted)
            await host.Node.HaltAsync("halt", default);
        await worker.Experts.RemoveAsync(ExpertId.Parse("unix"));
        await host.Family.WaitForChangeAsync(peers, default).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(warnings, host.Warnings);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task While_the_mesh_is_halted_no_connection_is_opened_and_the_wait_ends_when_it_resumes_or_the_router_stops(bool resumes)
    {
        var loaded = new TaskCompletionSource();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { LoadGate = _ => loaded.Task });
        await using var host = await DirectoryHost.StartAsync(worker, Checkout.Model("unix"));
        await host.Directory.UntilAsync(() => host.Directory.Now.All.Single().State == ReplicaState.Loading);
        await host.Node.HaltAsync("one", default);
        loaded.SetResult();
        await host.Directory.UntilAsync(() => host.Directory.Now.All.Single().State == ReplicaState.Connecting);
        Assert.False(worker.Experts.Find(ExpertId.Parse("unix"))!.HasStreams);
        if (!resumes)
            return;
        await host.Node.ResumeAsync("one", default);
        await host.HasPeersAsync("unix");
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
        await using var host = await DirectoryHost.StartAsync(first, Checkout.Model("unix"), callTimeout: TimeSpan.FromMinutes(1));
        await host.HasPeersAsync("unix");
        var (unix, old) = (ExpertId.Parse("unix"), host.Family.Peers);
        host.Sidecar.Shared = second;
        // Its actor leaves as placement has it: the stream stays.
        await first.Experts.LeaveAsync(unix);
        await Signals.UntilAsync(() => second.Experts.Find(unix) is { State: ExpertState.Loading }, "the second worker loads");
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
        await Signals.UntilAsync(() => first.Experts.Find(unix) is null, "it has left the first worker");
        Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
    }

    [Theory, InlineData(10, ExpertState.Ready, 1), InlineData(0, ExpertState.Loading, 0)]
    public async Task Behind_the_actor_an_expert_that_moves_stays_ready_while_it_loads_until_the_grace_is_over(int graceMinutes, ExpertState meanwhile, int peers)
    {
        var loading = new TaskCompletionSource();
        await using var first = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=first");
        await using var second = await WorkerHost.StartAsync(new InstantLoader { LoadGate = _ => loading.Task }, "--Mesh:Worker:Name=second");
        await using var host = await DirectoryHost.StartAsync(first, Checkout.Model("unix"), transport: TransportKind.Actor, moveGrace: TimeSpan.FromMinutes(graceMinutes));
        await host.HasPeersAsync("unix");
        (host.Sidecar.ArePolled, host.Sidecar.Shared) = (true, second);
        await Signals.UntilAsync(() => second.Experts.Find(ExpertId.Parse("unix")) is { State: ExpertState.Loading }, "the second worker loads");
        // The second question shows that the first answer was taken in.
        var asked = host.Sidecar.Descriptions;
        await Signals.UntilAsync(() => host.Sidecar.Descriptions >= asked + 2, "the actor was asked twice more");
        Assert.Equal((meanwhile, peers), (host.Status("unix").State, host.Family.Peers.Length));
        loading.SetResult();
        await Signals.UntilAsync(() => host.Status("unix") is { State: ExpertState.Ready, Worker: "second" }, "it is ready on the second worker");
        await host.HasPeersAsync("unix");
        Assert.Equal(StepStatus.Ok, (await host.StepAsync("unix")).Status);
    }

    [Theory, InlineData(0, "Upgrade the worker 'first':"), InlineData(MeshProtocol.Number + 1, "Upgrade the router:")]
    public async Task A_worker_of_another_protocol_is_away_until_the_numbers_agree(int number, string sentence)
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=first");
        await using var host = await DirectoryHost.StartAsync(worker, "");
        host.Sidecar.Protocol = number;

        var registering = host.Directory.RegisterAsync(WorkerHost.Spec("unix"), default);

        await Signals.UntilAsync(() => host.Directory.Now.All.Any(row => row.State == ReplicaState.Away));
        Assert.Contains(sentence, host.Status("unix").Reason);
        host.Sidecar.Protocol = MeshProtocol.Number;
        await registering;
        await Signals.UntilAsync(() => host.Status("unix").Model is not null);
    }

    [Fact]
    public async Task A_worker_is_not_asked_how_far_its_load_is()
    {
        var loading = new TaskCompletionSource();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { LoadGate = _ => loading.Task });
        await using var host = await DirectoryHost.StartAsync(worker, "");
        var spec = WorkerHost.Spec("unix");
        await Signals.UntilAsync(() => host.Table.Workers.Count == 1);
        await host.Directory.RegisterAsync(spec, default);
        await host.Directory.UntilAsync(() => host.Directory.Now.All.Single().State == ReplicaState.Loading);
        var asked = host.Sidecar.Descriptions;
        ((IProgress<float>)worker.Experts.Find(spec.Id)!).Report(0.75f);
        await Signals.UntilAsync(() => host.Status("unix").Progress == 0.75f);
        loading.SetResult();
        await host.HasPeersAsync("unix");
        Assert.Equal(asked, host.Sidecar.Descriptions);
    }

    [Fact]
    public async Task An_answer_goes_on_while_a_model_whose_decodes_keep_failing_is_loaded_again()
    {
        var (broken, unix) = (new TaskCompletionSource(), ExpertId.Parse("unix"));
        var loader = new InstantLoader { Broken = broken.Task };
        await using var worker = await WorkerHost.StartAsync(loader);
        await using var host = await DirectoryHost.StartAsync(worker, Checkout.Model("unix"));
        await host.HasPeersAsync("unix");
        var (first, tokens) = (worker.Experts.Find(unix)!, 0);
        // These experts verify no drafts.
        var loop = new EnsembleTokenLoop(host.Family, new() { Speculation = 0 }, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        loader.Broken = null;
        await foreach (var _ in loop.RunAsync(new() { Prompt = new[] { 1 }, EndTokens = new HashSet<int>(), MaxTokens = 4, Only = unix }))
            if (++tokens == 1 && broken.TrySetResult())
                await Signals.UntilAsync(() => !first.HasStreams);
        Assert.Equal(4, tokens);
        Assert.NotSame(first, worker.Experts.Find(unix));
    }

    [Fact]
    public async Task A_stream_that_works_outlives_the_sidecar()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Checkout.Model("unix"));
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
        await using var host = await DirectoryHost.StartAsync(worker, Checkout.Model("unix"), transport: TransportKind.Actor);
        await host.HasPeersAsync("unix");
        worker.Lost = "the sidecar is gone";
        Assert.Contains("the sidecar is gone", (await host.ReachesAsync("unix", ExpertState.Unreachable)).Reason);
        await host.HasPeersAsync();
        worker.Lost = null;
        await host.HasPeersAsync("unix");
    }
}
