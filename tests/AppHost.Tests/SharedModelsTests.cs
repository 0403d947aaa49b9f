using System.Text.Json;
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
        var catalogue = Path.Combine(_folder.FullName, "experts.json");
        var entries = Enumerable.Range(0, experts).Select(i => new { name = $"expert-{i}", path = model });
        File.WriteAllText(catalogue, JsonSerializer.Serialize(new { experts = entries }));
        Assert.Equal(expected, SharedModels.NeedOneWorker(catalogue, _ => null));
    }
}
