using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Testing;

namespace Mesh.Pools.Tests.Experts;

public sealed class ExpertFilesTests
{
    [Fact]
    public void A_poll_finds_a_new_projector_and_a_request_notices_a_replaced_one_once_it_is_written()
    {
        using var folder = new TemporaryFolder();
        var spec = ModelCatalog.FromFile(folder.Write("a.gguf", "weights"));
        var files = new ExpertFiles(new(), [spec], null, new HashSet<ExpertId>());
        folder.Write("mmproj.gguf", "one");
        Assert.Empty(files.ChangedForRequest(files.All, _ => true));

        files = new(files, [spec], null, files.Changed(files.All, _ => true));
        Assert.Empty(files.Changed(files.All, _ => true));
        folder.Write("mmproj.gguf", "another");
        Assert.Empty(files.ChangedForRequest(files.All, _ => false));
        Assert.Single(files.ChangedForRequest(files.All, _ => true));
        folder.Write("a.gguf", "other weights");
        Assert.Single(files.ChangedForRequest(files.All, _ => false));
    }
}
