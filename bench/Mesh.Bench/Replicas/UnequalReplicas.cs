using Mesh.Bench.Hosting;
using Mesh.Bench.Running;
using Mesh.Bench.Size;

namespace Mesh.Bench.Replicas;

/// <summary>Two played machines with the same scripted model, one five times slower. Each computes one step at a time, so their speeds add up.</summary>
internal static class UnequalReplicas
{
    private const int FastStep = 10, SlowStep = 50, Tokens = 32, LoneRequests = 20;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(15);

    public static async Task RunAsync(OpenMesh mesh, Results results, int rounds)
    {
        await using var crowd = new Crowd(mesh, replicas: 2);
        // The slow one is first, so that the order cannot pass for a good choice.
        await crowd.GrowAsync(1, SlowStep);
        await mesh.ReadyAsync(1);
        await crowd.GrowAsync(2, FastStep);
        await mesh.ReadyAsync(2);
        var slow = results.Add("the slow machine alone, tokens/s", await SpeedAsync(1), "0.0");
        var fast = results.Add("the fast machine alone, tokens/s", await SpeedAsync(0), "0.0");
        Target.AtLeast("a fast and a slow machine, share of their sum", 0.95, results.Add("both, tokens/s", await SpeedAsync(), "0.0") / (slow + fast));

        var onFast = 0;
        for (var request = 0; request < LoneRequests; request++)
        {
            var before = await SlowStepsAsync();
            await AskAsync();
            onFast += await SlowStepsAsync() == before ? 1 : 0;
        }
        Target.AtLeast("lone requests on the fast machine", LoneRequests, results.Add($"of {LoneRequests} lone requests, on the fast machine", onFast), "0");

        Task<Answer> AskAsync() => mesh.Client.CompleteAsync(Crowd.NameOf(0), mesh.Client.NewPrompt(), Tokens, ReplicasBench.Plain);

        async Task<long> SlowStepsAsync() => (await crowd.ReportAsync()).Machines[Crowd.NameOf(0)].Steps;

        async Task<double> SpeedAsync(params int[] away)
        {
            await crowd.CutAsync();
            await mesh.ReadyAsync(2);
            await crowd.CutAsync(away);
            await mesh.ReadyAsync(2 - away.Length);
            var speeds = new List<double>();
            while (speeds.Count < rounds)
                speeds.Add(await Client.ThroughputAsync(ReplicasBench.Clients, Round, AskAsync));
            return speeds.Median();
        }
    }
}
