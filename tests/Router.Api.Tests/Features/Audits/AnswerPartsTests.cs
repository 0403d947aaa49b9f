using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Features.Audits;
using Mesh.Testing;
using Mesh.Workers;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Features.Audits;

public sealed class AnswerPartsTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly ExpertMetrics _metrics = new();

    [Fact]
    public async Task A_model_whose_header_its_new_worker_still_reads_is_waited_for_but_not_for_ever()
    {
        using var read = new ManualResetEventSlim();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = _ => $"{read.Wait(TimeSpan.FromMinutes(1))}" });
        var spec = WorkerHost.Spec("lexicon");
        await worker.HandlerOf(spec.Id).ConfigureAsync(spec);
        var weights = new Dictionary<ExpertPeer, double> { [PeerOf(worker, "lexicon")] = 3 };
        var time = new FakeTimeProvider();
        var parts = new AnswerParts(time, LocalSidecar.ActorsOver(new LocalSidecar(worker)));

        var givenUp = parts.OfAsync(weights, default);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(new(spec.Id, 10_000), Assert.Single(await givenUp.WaitAsync(Limit)));

        var waiting = parts.OfAsync(weights, default);
        read.Set();
        await LoadAndHashAsync(worker);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Matches("^[0-9a-f]{64}$", Assert.Single(await waiting.WaitAsync(Limit)).Model);
    }

    [Fact]
    public async Task A_dead_replica_is_not_waited_for()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        var time = new FakeTimeProvider();
        var dead = PeerOf(worker, "sam");
        await ((ActorExpertChannel)dead.Channel).DisposeAsync();
        await worker.HandlerOf(dead.Replica.Name).ConfigureAsync(new() { Id = dead.Replica.Name, ModelPath = ModelSource.OnMachine("sam").ModelPath });
        await LoadAndHashAsync(worker);
        var parts = new AnswerParts(time, LocalSidecar.ActorsOver(new LocalSidecar(worker)));

        var both = new Dictionary<ExpertPeer, double> { [dead] = 3, [PeerOf(worker, "lexicon")] = 1 };
        Assert.NotNull(Assert.Single(await parts.OfAsync(both, default).WaitAsync(Limit)).Model);

        var alone = parts.OfAsync(new Dictionary<ExpertPeer, double> { [dead] = 3 }, default);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(Assert.Single(await alone.WaitAsync(Limit)).Model);
    }

    [Fact]
    public async Task Machines_without_weight_are_named_and_one_that_reconnected_is_named_once()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        var weights = new Dictionary<ExpertPeer, double> { [PeerOf(worker, "sam")] = 0, [PeerOf(worker, "pat")] = 1, [PeerOf(worker, "pat")] = 2 };
        Assert.Equal([("pat", 10_000), ("sam", 0)], AnswerParts.MachinesOf(weights).Select(machine => (machine.Machine, machine.Share)));
    }

    public void Dispose() => _metrics.Dispose();

    /// <summary>A worker that is still hashing after its turn would be asked again after a pause, and the test's clock stands still.</summary>
    private static async Task LoadAndHashAsync(WorkerHost worker)
    {
        var status = await worker.LoadAsync(WorkerHost.Spec("lexicon"));
        await Signals.UntilAsync(async () => await worker.HandlerOf(status.Id).IdentifyAsync() != "", "its file is hashed");
    }

    private ExpertPeer PeerOf(WorkerHost worker, string replica) => new(
        new InstantLoader().Inspect(WorkerHost.Spec("lexicon"), 0),
        new ActorExpertChannel(new(ExpertId.Parse(replica)), LocalSidecar.ActorsOver(new LocalSidecar(worker)), _metrics,
            TimeProvider.System, NullLogger<ActorExpertChannel>.Instance))
    {
        Id = ExpertId.Parse("lexicon"),
        Host = replica,
    };
}
