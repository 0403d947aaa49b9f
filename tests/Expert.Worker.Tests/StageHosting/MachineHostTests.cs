using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Joining.Lending;
using Mesh.Joining.Replicas;
using Mesh.Ledger.Leases;
using Mesh.Splitting.StageHosting;
using Mesh.Splitting.Stages;
using Mesh.Testing;
using Mesh.Tunnels;
using Microsoft.Extensions.DependencyInjection;
using static Expert.Worker.Tests.TestStages;

namespace Expert.Worker.Tests.StageHosting;

public sealed class MachineHostTests
{
    [Fact]
    public async Task An_untrusted_machine_is_no_host_and_takes_no_stage()
    {
        await using var mesh = await new StageMesh { IsOwn = false, Serves = "code" }.StartAsync();
        Assert.Equal((null, false), (mesh.Tunnel.StageHost, Assert.Single(mesh.Hosts.All).IsJoined));
        Assert.Equal(HttpStatusCode.Forbidden, (await Assert.ThrowsAsync<HttpRequestException>(() => mesh.Tunnel.AskAsync("/stages/file", [], Limit, default))).StatusCode);
    }

    [Fact]
    public async Task The_name_of_a_machine_without_models_says_that_it_only_hosts_stages()
    {
        await using var mesh = await new StageMesh().StartAsync();
        var expert = mesh.Worker.Services.GetRequiredService<MachineRelay>()
            .Reach(new() { Id = ExpertId.Parse("sam"), ModelPath = ModelSource.OnMachine("sam").ModelPath })!;
        await expert.Orders;
        Assert.True(expert.Status is { State: ExpertState.Refused, HostsOnlyStages: true, Memory.BudgetBytes: Budget, Computer.Cores: > 0 });
        Assert.Null(expert.Status.Model);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_machine_that_goes_is_no_host_when_its_stage_is_lost_and_frees_it(bool leaves)
    {
        await using var mesh = await new StageMesh().StartAsync();
        var (host, hosts, changed) = (mesh.Host(true), new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously), mesh.Hosts.Changed);
        await using var stage = await host.RunAsync(Wider);
        stage.Lost.Register(() => hosts.SetResult(mesh.Hosts.All.Count));
        if (leaves)
            await mesh.Machine.Services.GetRequiredService<JoinedStages>().LeaveAsync();
        else
            mesh.Cut();
        Assert.Equal(1, await hosts.Task.WaitAsync(Limit));
        await changed.WaitAsync(Limit);
        await mesh.UntilAsync(() => mesh.Said.Contains("Freed layers 0-1 of arithmetic."));
        Assert.Contains("Running layers 0-1 of arithmetic on the CPU.", mesh.Said);
        Assert.Contains("It has left", (await Assert.ThrowsAsync<StageException>(() => host.RunAsync(Wider))).Message);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_machine_that_rests_frees_its_stage_and_is_a_host_again_afterwards()
    {
        await using var mesh = await new StageMesh().StartAsync();
        var rest = mesh.Machine.Services.GetRequiredService<MachineRest>();
        await using var stage = await mesh.Host(true).RunAsync(Wider);
        rest.Set("a test says so", isHandingOver: true);
        await mesh.Machine.Services.GetRequiredService<MeshWork>().HandOverAsync(default);
        await stage.Lost.UntilCancelledAsync();
        await mesh.UntilAsync(() => mesh.Said.Contains("Freed layers 0-1 of arithmetic."));
        await mesh.UntilAsync(() => mesh.Hosts.All.Count == 1 && mesh.Tunnel.Experts is [{ Rest: "a test says so" }]);

        rest.Set(null, isHandingOver: false);
        await mesh.UntilAsync(() => mesh.Hosts.All.Count == 2);
        await using var again = await mesh.Host(true).RunAsync(Wider);
    }

    [Fact]
    public async Task Another_worker_takes_the_stage_over()
    {
        await using var mesh = await new StageMesh().StartAsync();
        await using var second = await WorkerApp.StartAsync(new ScriptedLoader());
        await mesh.DialAsync(second);
        var old = await mesh.Host(true).RunAsync(Front);
        await using IStage front = await second.Services.GetRequiredService<IStageHosts>().All[1].RunAsync(Front), back = await mesh.Host(false).RunAsync(Back);
        await old.DisposeAsync();
        mesh.Tunnel.Close();
        await using var chain = await StageMesh.LinkAsync(front, back);
        Assert.True(await chain.StepAsync(Steps.Request(1, 5), new(), default));
    }

    [Fact]
    public async Task A_halt_cuts_the_link_and_leaves_the_stage_loaded()
    {
        await using var mesh = await new StageMesh().StartAsync();
        await using IStage front = await mesh.Host(true).RunAsync(Front), back = await mesh.Host(false).RunAsync(Back);
        await using var before = await StageMesh.LinkAsync(front, back);
        await mesh.Node.HaltAsync("stop", default);
        Assert.Equal(0, (await before.Broken.WaitAsync(Limit)).Stage);
        Assert.Contains("mesh_halted", (await Assert.ThrowsAsync<StageException>(() => front.ConnectAsync(default))).Message);

        await mesh.Node.ResumeAsync("stop", default);
        await using var after = await StageMesh.LinkAsync(front, back);
        Assert.True(await after.StepAsync(Steps.Request(1, 5), new(), default));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_machine_that_gets_no_lease_computes_nothing()
    {
        await using var mesh = await new StageMesh().StartAsync();
        await using IStage front = await mesh.Host(true).RunAsync(Front), back = await mesh.Host(false).RunAsync(Back);
        await using var chain = await StageMesh.LinkAsync(front, back);
        mesh.Node.Lease = LeaseState.Lost;
        Assert.False(await chain.StepAsync(Steps.Request(1, 5), new(), default));
        Assert.False(front.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_machine_is_no_host_while_it_hashes_its_models()
    {
        await using var mesh = await new StageMesh { Serves = "code" }.StartAsync();
        var (digest, before) = (new TaskCompletionSource<string>(), mesh.Tunnel);
        mesh.Machine.Services.GetRequiredService<JoinedExperts>().All[0].Digest = digest.Task;
        var dialling = mesh.DialAsync(mesh.Worker);
        await mesh.UntilAsync(() => mesh.Tunnel is { StageHost: not null } tunnel && tunnel != before);
        await mesh.Tunnel.CheckAsync();
        Assert.Single(mesh.Hosts.All);
        digest.SetResult(new('a', 64));
        await dialling;
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_replica_that_the_machine_fetched_gives_way(bool hasSession)
    {
        await using var mesh = await new StageMesh { Serves = "code", IsFetched = true }.StartAsync();
        Assert.NotNull(Assert.Single(mesh.Host(true).Models).Digest);
        if (hasSession)
            await mesh.Machine.Services.GetRequiredService<JoinedExperts>().All[0].StepAsync(Steps.Request(1, 5), new(), default);
        Assert.True(await mesh.Host(true).RoomAsync(Spec.Id, default) is { Bytes: Budget, FreeBytes: Budget });
        await using var stage = await mesh.Host(true).RunAsync(Front with { MemoryBytes = Budget - 1000 });
        await mesh.UntilAsync(() => mesh.Tunnel.Experts is [{ State: ExpertState.Unloaded, Memory.BudgetBytes: 1000 }]);
    }

    [Fact]
    public async Task A_model_that_the_owner_named_stays()
    {
        await using var mesh = await new StageMesh { Serves = "code" }.StartAsync();
        var (host, room) = (mesh.Host(true), await mesh.Host(true).RoomAsync(Spec.Id, default));
        Assert.Equal((Budget - host.Models[0].MemoryBytes, room.Bytes), (room.Bytes, room.FreeBytes));
        await Assert.ThrowsAsync<StageException>(() => host.RunAsync(Front with { MemoryBytes = room.Bytes + 1 }));
        Assert.Equal(ExpertState.Ready, mesh.Tunnel.Experts[0].State);
    }

    [Fact]
    public void What_a_machine_says_is_bounded()
    {
        var room = MachineHost.Clean(new(long.MaxValue, -1, long.MaxValue, 0, -1, [new(-1, 2), new(1, int.MaxValue), .. Enumerable.Repeat(Front.Layers, 100)]));
        Assert.Equal((1L << 46, 0, 1L << 46, 1, 0), (room.Bytes, room.FreeBytes, room.GpuBytes, room.Cores, room.DiskBytes));
        Assert.Equal(Enumerable.Repeat(Front.Layers, 16), room.Kept);

        var card = new ScriptedLoader().Inspect(Spec, 0) with { WholeBytes = 1 };
        var told = new ExpertStatus { Id = Spec.Id, State = ExpertState.Ready, Model = card, MissingBytes = 1, Chain = new([]), HostsOnlyStages = true };
        Assert.True(MachineStatus.Clean(told, "sam") is { Model.IsSplit: false, MissingBytes: 0, Chain: null, HostsOnlyStages: false });
    }
}
