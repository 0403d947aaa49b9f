using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Workers.Sidecars;

public sealed class PlacementTests
{
    private static readonly string[] Cpu = ["Mesh__Gpu=off"], Small = [.. Cpu, "Mesh__Worker__MemoryBudget=100000"];
    private static readonly string[] OnGpu = [.. TestGpu.Variables.Select(variable => $"{variable.Key}={variable.Value}")];

    [Fact, Trait("Suite", "Full")]
    public Task An_expert_goes_where_it_fits_and_moves_when_that_worker_dies() => FitsAsync(onDaprd: false);

    [SkippableFact, Trait("Suite", "Full")]
    public Task So_it_does_on_real_Dapr()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        return FitsAsync(onDaprd: true);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task An_expert_leaves_a_dead_GPU_for_the_CPU_and_returns_without_failing_a_request()
    {
        TestGpu.SkipIfMissing();
        await using var mesh = new MixedMesh(onDaprd: false, ("cpu", Cpu), ("gpu", OnGpu));
        await mesh.ReachesAsync("ready", "gpu");

        await mesh.KillAsync("gpu");
        await mesh.AnswersAsync();
        await mesh.ReachesAsync("ready", "cpu");

        var freed = mesh.CountOf("cpu", "is unloaded");
        mesh.Start("gpu");
        var back = mesh.ReachesAsync("ready", "gpu");
        while (!back.IsCompleted)
            await mesh.AnswersAsync();
        await back;
        await mesh.AnswersAsync();
        await Eventually.HoldsAsync(() => mesh.CountOf("cpu", "is unloaded") > freed, "the copy on the CPU is freed");
    }

    private static async Task FitsAsync(bool onDaprd)
    {
        await using var mesh = new MixedMesh(onDaprd, ("small", Small), ("one", Cpu), ("two", Cpu));
        await mesh.ReachesAsync("ready", "one", "two");
        await mesh.AnswersAsync();
        var first = (await mesh.ReachesAsync("ready", "one", "two")).GetProperty("worker").GetString()!;
        var second = first == "one" ? "two" : "one";

        await mesh.KillAsync(first);
        await mesh.ReachesAsync("ready", second);
        await mesh.AnswersAsync();

        await mesh.KillAsync(second);
        Assert.Contains("Mesh__Worker__MemoryBudget", (await mesh.ReachesAsync("refused", "small")).GetProperty("reason").GetString());

        mesh.Start(first);
        await mesh.ReachesAsync("unloaded", first);
        await mesh.AnswersAsync();
    }
}
