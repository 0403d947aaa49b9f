using System.Net.Http.Json;
using Mesh.Testing;
using Router.Api.Fleets;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Fleets;

public sealed class MeshDemandTests
{
    [Fact]
    public async Task A_running_request_counts_and_lists_probes_and_background_work_do_not()
    {
        await using var router = await RouterHost.StartAsync();
        foreach (var path in new[] { "/v1/models", "/api/tags", "/mesh/experts", "/health" })
            (await router.Client.GetAsync(path)).Dispose();
        await router.Client.ChatAsync(mesh: new { background = true });
        Assert.Equal((0, 0), await ReadAsync(router));

        await WhileAnsweringAsync(router, router.Loop, async () => Assert.Equal((1, 1), await ReadAsync(router)));
        await Signals.UntilAsync(async () => (await ReadAsync(router)).Requests == 0, "the request has ended");
    }

    internal static async Task<(int Requests, int Peak)> ReadAsync(RouterHost router)
    {
        var report = await router.Client.GetFromJsonAsync("/mesh/demand", DemandJson.Default.DemandReport);
        return (report!.Requests, report.Peak);
    }

    internal static async Task WhileAnsweringAsync(RouterHost router, ScriptedLoop loop, Func<Task> check)
    {
        TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously), end = new(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Before = (_, cancellationToken) =>
        {
            begun.TrySetResult();
            return end.Task.WaitAsync(cancellationToken);
        };
        var answer = router.Client.ChatAsync();
        await await Task.WhenAny(begun.Task, answer);
        await check();
        end.SetResult();
        await answer;
    }
}
