using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace Mesh.Inference.Tests.Offloading;

/// <summary>The models of tests/tools/full-size as sparse files: real headers, and holes in the place of weights.</summary>
public sealed class FullSizeHeaders : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentDictionary<string, string> _made = [];

    internal async Task<ExpertPlan> PlanAsync(string shape, int? context = null)
    {
        var script = TestData.Tool("full-size");
        TestData.Family(shape.StartsWith("qwen", StringComparison.Ordinal) ? "qwen3" : "llama3.1");
        var path = Path.Combine(_folder.Path, $"{shape}.gguf");
        if (!_made.TryGetValue(shape, out var fault))
            fault = _made[shape] = await Programs.RunAsync(script, ["--holes", shape, path], _folder.Path) is (not 0, var said) ? said : "";
        Skip.If(fault.Contains("No module named", StringComparison.Ordinal), "python3-numpy is not installed.");
        Assert.Equal("", fault);
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = path, ContextLength = context };
        var options = new InferenceOptions { MemoryBudget = 64L << 30, UsesGpu = true };
        return new(spec, options, ModelPlan.Make(spec, options), null);
    }

    public void Dispose() => _folder.Dispose();
}
