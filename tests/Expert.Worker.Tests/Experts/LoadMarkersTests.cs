using Mesh.Runner.Experts;
using Mesh.Testing;

namespace Expert.Worker.Tests.Experts;

public sealed class LoadMarkersTests
{
    [Fact]
    public async Task A_model_that_ended_the_process_twice_is_refused_until_its_file_changes()
    {
        using var folder = new TemporaryFolder();
        var (spec, path) = (Checkout.Spec("unix") with { ModelPath = Path.Combine(folder.Path, "bad.gguf") }, Path.Combine(folder.Path, "loading"));
        var markers = new LoadMarkers(path);
        File.WriteAllText(spec.ModelPath, "bad");
        var marker = await markers.GuardAsync(spec, () => Task.FromResult(Directory.GetFiles(path).Single()));

        // One crash, and a load that still runs in another worker, do not count as two. A load that succeeds clears the account.
        File.WriteAllText(marker + "1", "");
        await markers.GuardAsync(spec, () => markers.GuardAsync(spec, () => Task.FromResult(0)));
        Assert.Empty(Directory.GetFiles(path));

        File.WriteAllText(marker + "1", "");
        File.WriteAllText(marker + "2", "");
        Assert.Contains("crashed twice while loading 'bad.gguf'", Assert.Throws<ExpertRefusedException>(() => markers.Check(spec)).Message);
        File.SetLastWriteTimeUtc(spec.ModelPath, DateTime.UtcNow.AddMinutes(1));
        markers.Check(spec);
    }
}
