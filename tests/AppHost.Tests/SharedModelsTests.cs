using AppHost.Starting;

namespace AppHost.Tests;

public sealed class SharedModelsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("mesh-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory, InlineData(1, 1, false), InlineData(2, 0, false), InlineData(2, 1, true)]
    public void One_worker_hosts_the_experts_where_several_share_a_large_file(int experts, int bytesOverLimit, bool expected)
    {
        var model = Path.Combine(_folder.FullName, "model.gguf");
        using (var file = File.Create(model))
            file.SetLength(SharedModels.LargeBytes + bytesOverLimit);
        Assert.Equal(expected, SharedModels.NeedOneWorker(string.Join(';', Enumerable.Repeat(model, experts)), _ => null));
    }
}
