using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Workers;

/// <summary>The real router with simulated machines, at the real thresholds of the phases. <c>bench/run size</c> does it over TLS, as far as a machine holds them.</summary>
public sealed class LargeMeshTests
{
    private const int Readers = 8;

    [Fact]
    public Task Phase_1_with_280_machines() => RunAsync(phase: 1, machines: 280);

    [Theory, Trait("Suite", "Full"), InlineData(2, 1000), InlineData(3, 5000)]
    public Task Later_phases_with_thousands(int phase, int machines) => RunAsync(phase, machines);

    [Fact]
    public async Task The_gate_that_a_request_names_finds_its_expert_among_hundreds()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        for (var i = 1; i <= 200; i++)
            mesh.OnMachine(i == 150 ? "alpha" : $"m{i}", i, isOwn: true);
        await mesh.ApplyAsync();
        var hash = mesh.Gates.Put(GateStore.GateFile(alpha: 16));
        for (var i = 0; i < 10; i++)
            Assert.Contains("alpha", await mesh.VotersAsync("mesh", new { trace = true, gate_hash = hash }));
    }

    [Fact]
    public async Task A_replica_is_in_its_pool_before_it_is_listed_as_ready()
    {
        const int Machines = 200;
        await using var mesh = await ScriptedMesh.StartAsync();
        for (var i = 1; i <= Machines; i++)
            mesh.OnMachine($"m{i}", i, isOwn: true);
        await mesh.ApplyAsync();
        mesh["m7"].Leave();
        await mesh.HasPeersAsync(Machines - 1);
        mesh["m7"].Return();
        // The pool of a large mesh follows after a pause, so this looks more often than signals come.
        Assert.True(SpinWait.SpinUntil(() => mesh.Ready == Machines, TimeSpan.FromMinutes(2)));
        Assert.Equal(Machines, mesh.Peers);
    }

    private static async Task RunAsync(int phase, int machines)
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        for (var i = 1; i < machines; i++)
            mesh.OnMachine($"m{i}", i, isOwn: true);
        await mesh.GovernAsync(phase);
        await IsInPhaseAsync(mesh, 0);
        await mesh.OnMachine($"m{machines}", machines, isOwn: true).GovernAsync(phase);
        await IsInPhaseAsync(mesh, phase);
        Assert.Equal(await mesh.VotersAsync("mesh", seed: 7), await mesh.VotersAsync("mesh", seed: 7));

        var third = Enumerable.Range(1, machines / 3).Select(i => mesh[$"m{i}"]).ToList();
        third.ForEach(host => host.Leave());
        for (var i = 0; i < 20; i++)
            Assert.NotEmpty(await mesh.VotersAsync("mesh"));
        await mesh.HasPeersAsync(machines - third.Count);
        await IsInPhaseAsync(mesh, 0);
        third.ForEach(host => host.Return());
        await mesh.HasPeersAsync(machines);
        await IsInPhaseAsync(mesh, phase);

        await mesh.GovernAsync(phase: 1);
        var voters = new HashSet<string>();
        for (var i = 0; i < 4 * machines / Readers && voters.Count < machines; i++)
            voters.UnionWith(await mesh.VotersAsync("mesh"));
        Assert.Equal(machines, voters.Count);
    }

    /// <param name="effective">0: the mesh is degraded, and one expert answers.</param>
    private static async Task IsInPhaseAsync(ScriptedMesh mesh, int effective)
    {
        var phase = (await mesh.GovernanceAsync()).GetProperty("phase");
        Assert.Equal((effective, effective == 0), (phase.GetProperty("effective").GetInt32(), phase.GetProperty("degraded").GetBoolean()));
        Assert.Equal(effective == 0 ? 1 : Readers, (await mesh.VotersAsync("mesh")).Length);
    }
}
