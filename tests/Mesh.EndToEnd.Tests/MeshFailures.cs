using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>What every mesh survives: any of its processes killed or told to stop, under a running stream. AppHost brings back what was killed, at the same ports.</summary>
public abstract class MeshFailures<TFixture>(TFixture mesh) : MeshTests<TFixture>(mesh) where TFixture : MeshFixture
{
    [SkippableFact]
    public async Task A_stream_outlives_the_worker_that_dies_under_it() => await OutlivesAsync([await WorkerOfAsync("scripture")]);

    [SkippableFact]
    public async Task An_expert_whose_worker_dies_comes_up_elsewhere_and_its_answer_goes_on() => await OutlivesAsync([await WorkerOfAsync("scripture")], "scripture");

    [SkippableFact]
    public Task A_stream_goes_on_while_its_sidecars_are_killed() => OutlivesAsync(Fixture.Sidecars);

    [SkippableFact, Trait("Suite", "Full")]
    public Task A_stream_waits_for_a_worker_when_the_last_one_dies() => OutlivesAsync(["worker-1", "worker-2"]);

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_worker_that_is_told_to_stop_hands_its_streams_over()
    {
        var worker = await WorkerOfAsync("scripture");
        await UpAsync(worker);
        using var answer = await LongAnswer.BeginAsync(Router, Verse);
        var told = await Fixture.SignalAsync(worker, Terminate, Recovery);
        await answer.FinishAsync();
        await ReplacedAsync(worker, told);
        await RecoveredAsync();
    }

    private async Task<string> WorkerOfAsync(string expert) => (await Router.ExpertsAsync()).Single(e => e.Id == expert).Worker!;
}

/// <summary>The embedded sidecar spreads experts evenly. The placement of daprd hashes, so with some ports all six have one home.</summary>
public abstract class EvenMeshFailures<TFixture>(TFixture mesh) : MeshFailures<TFixture>(mesh) where TFixture : MeshFixture
{
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Experts_spread_again_over_a_worker_that_is_back_and_no_answer_is_lost_by_it()
    {
        await KilledAsync("worker-1");
        await RecoveredAsync();
        await Eventually.AnswersAsync(async () =>
        {
            // One expert alone: while it moves nobody can stand in for it.
            Assert.Contains("42", await Router.AskAsync("What is 17 + 25?", "arithmetic"));
            return (await Router.ExpertsAsync()) is var experts && experts.All(e => e.State == "ready") && experts.GroupBy(e => e.Worker).All(g => g.Count() == 3);
        }, "each worker has three experts", Recovery);
    }
}

[Collection(nameof(EmbeddedMesh))]
public sealed class FailuresOnTheEmbeddedSidecar(EmbeddedMesh mesh) : EvenMeshFailures<EmbeddedMesh>(mesh);

[Collection(nameof(ActorTransportMesh)), Trait("Suite", "Full")]
public sealed class FailuresOverActorCalls(ActorTransportMesh mesh) : EvenMeshFailures<ActorTransportMesh>(mesh);

[Collection(nameof(DaprdMesh)), Trait("Suite", "Full")]
public sealed class FailuresOnRealDapr(DaprdMesh mesh) : MeshFailures<DaprdMesh>(mesh)
{
    [SkippableFact]
    public Task A_stream_goes_on_while_placement_and_scheduler_are_killed() => OutlivesAsync(Fixture.ControlPlane);

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_stream_goes_on_while_placement_is_killed_together_with_a_worker()
    {
        await OutlivesAsync(["dapr-placement", "worker-2"]);
        // Both sidecars host actors again: one of them alone carries the mesh.
        await KilledAsync("worker-1");
        await RecoveredAsync();
    }
}
