using Expert.Worker.Experts;
using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Expert.Worker.Tests.Experts;

public sealed class SpareMemoryTests : IDisposable
{
    private const long MiB = 1 << 20, Budget = 1000 * MiB;
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void The_experts_of_the_catalogue_share_what_their_weights_leave()
    {
        var (large, other, small) = (Model("large", 100), Model("other", 50), Model("small", 10));
        var adapted = large with { Id = ExpertId.Parse("adapted") };
        var spare = new SpareMemory(Budget, [large, adapted, other, small]);
        Assert.All([large, adapted, other], spec => Assert.Equal(280 * MiB, spare.ShareOf(spec)));
    }

    [Fact]
    public void A_model_that_is_still_to_be_downloaded_counts_too()
    {
        var here = Model("here", 100);
        Assert.Equal(400 * MiB, new SpareMemory(Budget, [here, new() { Id = ExpertId.Parse("later"), ModelPath = "hf:some/model" }]).ShareOf(here));
    }

    public void Dispose() => _folder.Dispose();

    private ExpertSpec Model(string name, long mebibytes)
    {
        using var file = File.Create(Path.Combine(_folder.Path, $"{name}.gguf"));
        file.SetLength(mebibytes * MiB);
        return new() { Id = ExpertId.Parse(name), ModelPath = file.Name };
    }
}
