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
public sealed class EqualModelsTests : IAsyncLifetime
{
    private static readonly ExpertId Code = ExpertId.Parse("code"), Sam = ExpertId.Parse("sam");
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
    public async Task A_worker_does_not_audit_its_own_expert() => Assert.Equal("one-worker", (await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(Code))).Reason);

    [Fact]
    public async Task A_gateway_audits_its_machine()
    {
        _router.Actors.Loads = spec => spec with { ModelPath = Checkout.Model("code") };
        await JoinAsync();
        await _router.ReachesAsync("sam", ExpertState.Ready);
        Assert.Equal("audit.1.sam", (await OpenAsync(Sam)).Value);
    }

    [Fact]
    public async Task A_reference_model_takes_only_free_memory_and_gives_it_back()
    {
        _router.Actors.Loads = spec => spec with { ModelPath = Checkout.Model("code") };
        await JoinAsync();
        await _router.ReachesAsync("sam", ExpertState.Ready);
        var machine = _router.Registry.List().First(e => e.Id == Code).Memory!;
        using (_residency.TryReserve(machine, machine.BudgetBytes))
            Assert.Equal("no-memory", (await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(Sam))).Reason);
        await OpenAsync(Sam);
        Assert.NotNull(_residency.TryReserve(machine, machine.BudgetBytes));
    }

    [Fact]
    public async Task A_machine_that_is_away_is_not_waited_for()
    {
        await JoinAsync();
        await _worker.ConfigureAsync(new(Sam), _router.Registry.SpecOf(Sam)!, CancellationToken.None);
        var refused = await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(Sam));
        Assert.Equal("no-identity", refused.Reason);
        Assert.Contains("It is disconnected", refused.Message);
    }

    private Task JoinAsync() => _router.Registry.GovernAsync([], [], CancellationToken.None, [new(new() { Id = Sam, ModelPath = MachineModel.Of("sam") }, false)]);

    /// <returns>The name of the expert that reads its sessions again.</returns>
    private async Task<ExpertId> OpenAsync(ExpertId audited)
    {
        using var metrics = new ExpertMetrics();
        var transport = new ActorTransport(_worker, metrics, NullLogger<ActorExpertChannel>.Instance);
        await using var models = new EqualModels(_worker, transport, _router.Registry, _residency, Options.Create(new FieldprintOptions()), TimeProvider.System);
        return (await models.OpenAsync(audited, CancellationToken.None)).Connection.Expert;
    }
}
