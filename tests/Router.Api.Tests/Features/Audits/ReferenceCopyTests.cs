using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Router.Api.Features.Audits;
using Router.Api.Tests.Workers;
using Router.Api.Workers;

namespace Router.Api.Tests.Features.Audits;

/// <summary>A mesh of one worker, which has the expert "code" and is the gateway of the machine "sam".</summary>
public sealed class ReferenceCopyTests : IAsyncLifetime
{
    private static readonly ExpertId Code = ExpertId.Parse("code"), Sam = ExpertId.Parse("sam");
    private static readonly Hosted Machine = new(Sam, IsJoined: true, "sam", null);
    private readonly Residency _residency = new(TimeProvider.System);
    private WorkerHost _worker = null!;
    private RegistryHost _router = null!;

    public async Task InitializeAsync()
    {
        _worker = await WorkerHost.StartAsync();
        _router = await RegistryHost.StartAsync(_worker, Checkout.Model("code"));
        await _router.ReachesAsync("code", ExpertState.Ready);
    }

    public async Task DisposeAsync()
    {
        await _router.DisposeAsync();
        await _worker.DisposeAsync();
        _residency.Dispose();
    }

    [Fact]
    public async Task A_worker_does_not_audit_its_own_expert() =>
        Assert.Equal("one-worker", (await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(new(Code, false, _router.Status("code").Worker, null)))).Reason);

    [Fact]
    public async Task A_gateway_audits_its_machine_even_one_of_its_own_name() =>
        Assert.Equal("audit.1.code", (await OpenAsync(Machine with { Host = _router.Status("code").Worker })).Value);

    [Fact]
    public async Task A_reference_model_takes_only_free_memory_and_gives_it_back()
    {
        var machine = _router.Status("code").Memory!;
        using (_residency.TryReserve(machine, machine.BudgetBytes))
            Assert.Equal("no-memory", (await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(Machine))).Reason);
        await OpenAsync(Machine);
        Assert.NotNull(_residency.TryReserve(machine, machine.BudgetBytes));
    }

    [Fact]
    public async Task A_machine_that_is_away_is_not_waited_for()
    {
        await _worker.ConfigureAsync(new(Sam), new() { Id = Sam, ModelPath = MachineModel.Of("sam") }, CancellationToken.None);
        var refused = await Assert.ThrowsAsync<NoEqualModelException>(() => new ModelHashes(_worker, TimeProvider.System).IdentityAsync(Machine, CancellationToken.None));
        Assert.Equal("no-identity", refused.Reason);
        Assert.Contains("It is disconnected", refused.Message);
    }

    /// <returns>The name of the replica that reads its sessions again.</returns>
    private async Task<ExpertId> OpenAsync(Hosted audited)
    {
        using var metrics = new ExpertMetrics();
        var transport = new ActorTransport(_worker, metrics, NullLogger<ActorExpertChannel>.Instance);
        await using var copy = new ReferenceCopy(_worker, transport, _residency, Options.Create(new FieldprintOptions()), TimeProvider.System);
        return (await copy.OpenAsync(_router.Registry.SpecOf(Code)!, audited, CancellationToken.None)).Channel.Expert;
    }
}
