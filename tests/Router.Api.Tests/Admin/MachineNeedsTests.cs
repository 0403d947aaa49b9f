using Mesh.Contracts.Experts;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Admin;

namespace Router.Api.Tests.Admin;

public sealed class MachineNeedsTests
{
    [Fact]
    public async Task Experts_are_ranked_by_missing_replicas_then_by_load_then_in_their_order()
    {
        var workers = new ScriptedWorkers("idle", "quiet", "shared", "busy", "short");
        workers.Join(new JoinedReplica("sam", "shared", IsOwn: true));
        foreach (var (name, sessions) in new[] { ("shared", 3), ("sam", 3), ("busy", 4) })
            workers[name].Change(status => status with { ActiveSessions = sessions });
        await using var router = await RouterHost.StartAsync(workers);
        // The second replica is not scripted, so it never becomes ready.
        await router.Directory.RegisterAsync(router.Directory.SpecOf(ExpertId.Parse("short"))! with { Replicas = 2 }, default);

        Assert.Equal(["short", "busy", "shared", "idle", "quiet"], Rank(router));
    }

    [Fact]
    public async Task Models_of_machines_and_broken_ones_are_not_offered_but_one_that_lacks_memory_is()
    {
        var workers = new ScriptedWorkers();
        workers.Join(new JoinedReplica("sam"));
        workers.Put("broken", ExpertState.Refused, "It is not a GGUF file, but a dump of memory.");
        workers.Put("large", ExpertState.Refused, "It needs 9 GiB.");
        workers["large"].Change(status => status with { IsTooLarge = true });
        await using var router = await RouterHost.StartAsync(workers);

        Assert.Equal(["large"], Rank(router));
    }

    private static string[] Rank(RouterHost router) => [.. ActivatorUtilities.CreateInstance<MachineNeeds>(router.Services).Rank()!.Experts.Select(need => need.Spec.Id.Value)];
}
