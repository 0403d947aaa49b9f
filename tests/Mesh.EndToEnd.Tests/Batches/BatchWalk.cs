using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Batches;

[Trait("Suite", "Full")]
public sealed class BatchWalk
{
    [Fact]
    public async Task A_batch_outlives_a_kill_a_halt_and_a_stop_of_its_mesh()
    {
        await using var home = new HomeComputer();
        string[] serve = ["serve", Path.Combine(Checkout.Root, "models", "arithmetic.gguf")];
        SumBatch batch;
        // The kill takes the whole tree of processes, with SIGKILL.
        await using (var killed = home.Start(serve))
        {
            await killed.SaysAsync("The mesh is up");
            batch = await SumBatch.SubmitAsync(home.Http, "arithmetic", 6000);
            await batch.GoesOnAsync();
        }
        await home.Start(serve).SaysAsync("The mesh is up");
        await batch.GoesOnAsync();

        await home.RunAsync("halt", "--reason", "for a test", "--as", "ben", "--yes");
        await home.RunAsync("down");
        home.Start(serve);
        await Eventually.HoldsAsync(async () => (await home.AskAsync("/governance/status")).StartsWith("200", StringComparison.Ordinal),
            "governance is up", Running.Limit);
        Assert.Contains("The mesh is halted", await home.AskAsync("/v1/batches"));
        await home.RunAsync("resume", "--reason", "done", "--as", "ada", "--as", "cleo", "--yes");
        await batch.EndsWholeAsync();
    }
}
