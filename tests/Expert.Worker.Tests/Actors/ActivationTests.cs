using System.Reflection;
using Dapr.Actors;
using Dapr.Actors.Runtime;
using Expert.Worker.Actors;
using Expert.Worker.Streams;
using Mesh.Contracts.Experts;
using Microsoft.Extensions.DependencyInjection;

namespace Expert.Worker.Tests.Actors;

public sealed class ActivationTests
{
    private static readonly ExpertSpec Stored = Checkout.Spec("unix");

    /// <summary>After a change of <c>Mesh:Models</c> the stored model is no longer wanted: it was fetched, or refused with a warning, all the same.</summary>
    [Fact]
    public async Task A_stored_expert_is_inspected_when_it_is_asked_for_and_not_before()
    {
        await using var worker = await WorkerApp.StartAsync(new ScriptedLoader());
        var host = ActorHost.CreateForTest<ExpertActor>(new ActorTestOptions { ActorId = new ActorId("unix") });
        var actor = ActivatorUtilities.CreateInstance<ExpertActor>(worker.Services, host, worker.Services.GetRequiredService<WorkerIdentity>());
        // Dapr lets only its runtime do these two.
        typeof(Actor).GetProperty(nameof(Actor.StateManager))!.SetValue(actor, DispatchProxy.Create<IActorStateManager, StoredState>());
        await (Task)typeof(ExpertActor).GetMethod("OnActivateAsync", BindingFlags.Instance | BindingFlags.NonPublic)!.Invoke(actor, null)!;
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

    public class StoredState : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => Task.FromResult(new ConditionalValue<ExpertSpec>(true, Stored));
    }
}
