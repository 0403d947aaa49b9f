using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Testing;
using Microsoft.Extensions.Options;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Features.Audits;

/// <summary>A mesh of one worker, which has the expert "code" and is the gateway of the machine "sam".</summary>
public sealed class ReferenceCopyTests : IAsyncLifetime
{
    private static readonly ExpertId Code = ExpertId.Parse("code"), Sam = ExpertId.Parse("sam");
    private static readonly Hosted Machine = new(Sam, IsJoined: true, "sam", null);
    private WorkerHost _worker = null!;
    private DirectoryHost _router = null!;

    public async Task InitializeAsync()
    {
        _worker = await WorkerHost.StartAsync();
        _router = await DirectoryHost.StartAsync(_worker, Checkout.Model("code"));
        await _router.ReachesAsync("code", ExpertState.Ready);
    }

    public async Task DisposeAsync()
    {
        await _router.DisposeAsync();
        await _worker.DisposeAsync();
    }

    [Fact]
    public async Task A_worker_does_not_audit_its_own_expert() => Assert.Null(await OpenAsync(new(Code, false, _router.Status("code").Worker, null)));

    [Fact]
    public async Task A_gateway_audits_its_machine_even_one_of_its_own_name() =>
        Assert.Equal("audit.1.code", (await OpenAsync(Machine with { Host = _router.Status("code").Worker }))?.Value);

    [Fact]
    public async Task A_reference_model_takes_only_free_memory_and_gives_it_back()
    {
        var machine = _router.Status("code").Memory!;
        using (Fill(machine))
            Assert.Equal("no-memory", (await Assert.ThrowsAsync<NoEqualModelException>(() => OpenAsync(Machine))).Reason);
        await OpenAsync(Machine);
        Assert.Null(_worker.Experts.Find(ExpertId.Parse("audit.1.code")));
        Assert.NotNull(Fill(machine));
    }

    [Fact]
    public async Task A_machine_that_is_away_is_not_waited_for()
    {
        await _worker.HandlerOf(Sam).ConfigureAsync(new() { Id = Sam, ModelPath = ModelSource.OnMachine("sam").ModelPath });
        var hashes = new ModelHashes(LocalSidecar.ActorsOver(_router.Sidecar), TimeProvider.System);
        var refused = await Assert.ThrowsAsync<NoEqualModelException>(() => hashes.IdentityAsync(Machine, CancellationToken.None));
        Assert.Equal("no-identity", refused.Reason);
        Assert.Contains("It is disconnected", refused.Message);
    }

    /// <summary>Sets aside all that is free.</summary>
    private IDisposable Fill(MachineMemory machine) => _router.Residency.TryReserve(
        machine, machine.BudgetBytes - Math.Max(_router.Status("code").UsedBytes, _router.Status("code").Model!.MemoryBytes))!;

    /// <returns>The name of the replica that reads its sessions again; null: there is no worker for it.</returns>
    private async Task<ExpertId?> OpenAsync(Hosted audited)
    {
        var copy = new ReferenceCopy(_router.Table, _router.Residency, Options.Create(new FieldprintOptions()), TimeProvider.System);
        var model = await copy.OpenAsync(_router.Directory.SpecOf(Code)!, [audited], CancellationToken.None);
        await copy.CloseAsync();
        return model?.Channel.Expert;
    }
}
