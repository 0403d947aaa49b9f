using Governance.Workflows.Machines;
using Governance.Workflows.Tests.Machines;
using Governance.Workflows.Witnessing;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Client;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Configuration;

namespace Governance.Workflows.Tests.Witnessing;

/// <summary>While a mesh wakes, no time passes: nothing waits for a timer.</summary>
[Trait("Suite", "Full")]
public sealed class MeshSleepTests
{
    [Fact]
    public async Task An_idle_mesh_calls_nobody_and_renews_every_lease_in_one_round_when_a_node_has_work()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        var awakeTime = mesh.Sleep("worker").AwakeTime;
        for (var second = 0; second < 300; second++)
            mesh.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.All(mesh.Nodes, node => Assert.True(node is { Lease: LeaseState.Asleep, MayChange: false, MaySpeak: true }));
        Assert.False(mesh.Sleep("worker").Awake.IsCompleted);

        await mesh.Node("router").WaitForLeaseAsync(default);
        Assert.True(mesh.Node("router").MayChange);
        await mesh.UntilAsync(() => mesh.Nodes.All(node => node.Lease == LeaseState.Held) && mesh.Sleep("worker").Awake.IsCompleted);
        Assert.Equal(["add-checkpoint", "add-checkpoint", "add-checkpoint", "head", "head", "head"], mesh.Calls);
        Assert.Equal(awakeTime, mesh.Sleep("worker").AwakeTime);
        await mesh.FallAsleepAsync();
    }

    [Fact]
    public async Task A_halt_that_a_sleeping_node_missed_is_in_force_before_its_lease_is_back()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        await mesh.Node("governance").HaltAsync(Halt(mesh), default);
        await mesh.Node("router").WaitForLeaseAsync(default);
        Assert.True(mesh.Node("router") is { IsHalted: true, MaySpeak: false });
        await AssertStaysAwakeAsync(mesh);
    }

    [Fact]
    public async Task A_halt_that_one_worker_got_wakes_the_mesh_and_reaches_every_node()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        await mesh.Node("worker").HaltAsync(Halt(mesh), default);
        await mesh.UntilAsync(() => mesh.Node("governance").IsHalted);
        await mesh.PassUntilAsync(() => mesh.Node("router").IsHalted);
    }

    [Fact]
    public async Task A_new_entry_is_committed_at_once()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        using var office = new MachineOffice(mesh.Ledger, new ConfigurationBuilder().Build(), mesh.Time);
        var (invitation, request) = MachineLab.Notes("lab", mesh.Ada, "laptop", mesh.Time.GetUtcNow().ToUnixTimeSeconds());
        await office.InviteAsync(invitation, default);
        Assert.Equal(2, mesh.Ledger.Committed);

        await mesh.FallAsleepAsync();
        await office.JoinAsync(request, default);
        await mesh.UntilAsync(() => mesh.Node("worker").Configuration!.FindMachine("laptop") is not null);
        await AssertStaysAwakeAsync(mesh);
    }

    [Fact]
    public async Task A_node_that_ends_wakes_the_others_and_keeps_them_awake()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        await mesh.StopNodeAsync("worker");
        await mesh.UntilAsync(() => mesh.Nodes.All(node => node.Lease == LeaseState.Held));
        await AssertStaysAwakeAsync(mesh);
    }

    [Fact]
    public async Task A_node_that_still_answers_while_it_stops_is_not_idle()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        mesh.BeginToStop("worker");
        await mesh.UntilAsync(() => mesh.Nodes.All(node => node.Lease == LeaseState.Held));
        await AssertStaysAwakeAsync(mesh);
    }

    [Fact]
    public async Task Without_governance_a_sleep_becomes_a_lost_lease()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        await mesh.Cosigning.StopAsync(default);
        await mesh.Sleep("router").Awake.WaitAsync(TimeSpan.FromMinutes(1));
        var told = mesh.Node("router").WaitForChangeAsync(mesh.Node("router").Revision, default);
        await mesh.PassUntilAsync(() => told.IsCompleted && mesh.Nodes.All(node => node.Lease == LeaseState.Lost));
        Assert.True(mesh.Sleep("router").Renewed.IsCompleted);
    }

    [Fact]
    public async Task Who_asks_for_a_nodes_status_sees_its_lease()
    {
        await using var mesh = await IdleMesh.StartAsync();
        await mesh.FallAsleepAsync();
        Assert.Equal(LeaseState.Held, (await ClientOf(mesh).StatusAsync(mesh.UrlOf("worker"), default)).Lease);
    }

    [Fact]
    public async Task A_request_or_a_workflow_keeps_it_awake()
    {
        await using var mesh = await IdleMesh.StartAsync();
        mesh.Sleep("router").Hold();
        await AssertStaysAwakeAsync(mesh);
        mesh.Required = [new("Work", "w", 1) { Patience = default, EndPatience = default }];
        mesh.Sleep("router").Release();
        await AssertStaysAwakeAsync(mesh);
        mesh.Required = [];
        await mesh.FallAsleepAsync();
    }

    [Fact]
    public async Task A_node_that_must_stop_without_a_lease_keeps_it_awake()
    {
        await using var mesh = await IdleMesh.StartAsync(OnLeaseLost.Halt);
        await AssertStaysAwakeAsync(mesh);
    }

    [Fact]
    public async Task Only_governance_puts_a_node_to_sleep()
    {
        await using var mesh = await IdleMesh.StartAsync();
        string For(string node) => SleepOrder.TextOf("lab", node);
        foreach (var note in new[] { mesh.Node("worker").Sign(For("router"))!, mesh.Node("governance").Sign(For("worker"))!, SignedNote.Sign(For("router"), mesh.Ada) })
            Assert.Equal(403, (await Assert.ThrowsAsync<NodeRefusedException>(() => ClientOf(mesh).SleepAsync(mesh.UrlOf("router"), $"{note}", default))).Status);
    }

    [Theory]
    [InlineData("http://localhost:1", NodeKind.Worker, true), InlineData("http://worker:8080", NodeKind.Worker, false), InlineData("http://localhost:1", NodeKind.Router, false)]
    public void Only_a_mesh_on_one_machine_with_one_router_sleeps(string url, NodeKind kind, bool sleeps)
    {
        var configuration = new MeshConfiguration { Mesh = "lab", Version = 1, Members = [], Nodes = [new("router", "", NodeKind.Router), new("other", "", kind)] };
        Assert.Equal(sleeps, MeshSleep.IsPossible(configuration, name => new(name == "router" ? "http://127.0.0.1:2" : url)));
    }

    /// <summary>For twice as many rounds as an idle mesh needs to fall asleep.</summary>
    private static async Task AssertStaysAwakeAsync(IdleMesh mesh)
    {
        mesh.Calls.Clear();
        await mesh.PassUntilAsync(() => mesh.Calls.Contains("sleep") || mesh.Calls.Count(call => call == "head") >= 8 * mesh.Nodes.Count());
        Assert.DoesNotContain("sleep", mesh.Calls);
    }

    private static NodeClient ClientOf(IdleMesh mesh) => new(mesh.CreateClient(""), TimeSpan.FromMinutes(1), TimeProvider.System);

    private static string Halt(IdleMesh mesh) =>
        SignedAct.Sign(new HaltOrder("lab", "ada", "A test.", mesh.Time.GetUtcNow().ToUnixTimeSeconds(), "0123456789abcdef"), mesh.Ada).Note.ToString();
}
