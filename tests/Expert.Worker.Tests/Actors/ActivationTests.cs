using Expert.Worker.Actors;
using Mesh.Contracts.Experts;

namespace Expert.Worker.Tests.Actors;

public sealed class ActivationTests
{
    private static readonly ExpertSpec Stored = Checkout.Spec("unix");

    /// <summary>After a change of <c>Mesh:Models</c> the stored model is no longer wanted: it was fetched, or refused with a warning, all the same.</summary>
    [Fact]
    public async Task A_stored_expert_is_inspected_when_it_is_asked_for_and_not_before()
    {
        await using var worker = await WorkerApp.StartAsync(new ScriptedLoader());
        var actor = ExpertHandler.Create(worker.Services, new(Stored.Id, ExpertActorContract.ActorType), Stored, _ => Task.CompletedTask);
        Assert.Null(worker.Experts.Find(Stored.Id));
        await actor.DescribeAsync();
        await worker.Experts.Find(Stored.Id)!.Loading;
        Assert.Equal(ExpertState.Unloaded, (await actor.DescribeAsync()).State);

        await actor.UnloadAsync();
        await worker.Experts.RemoveAsync(Stored.Id);
        await actor.AdmitAsync("router");
        await worker.Experts.Find(Stored.Id)!.Loading;
        Assert.Equal(ExpertState.Unloaded, (await actor.DescribeAsync()).State);
    }
}
