using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Loading;

/// <summary>These run alone, because no page is released while another model loads.</summary>
[Collection(nameof(ResidentWeightsTests)), CollectionDefinition(nameof(ResidentWeightsTests), DisableParallelization = true)]
public sealed class ResidentWeightsTests
{
    [SkippableTheory, InlineData(KernelSource.Auto), InlineData(KernelSource.Ggml)]
    public async Task Of_a_mapped_file_only_the_matrices_that_own_kernels_read_stay_resident(KernelSource kernels)
    {
        OwnKernels.SkipIfMissing();
        Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux releases pages.");
        using var file = new QuantizedModel(TodayModels.Path("qwen3"), "F32", "token_embd");
        // A small file is left alone.
        using (var grown = File.OpenWrite(file.Path))
            grown.SetLength(ModelPlan.SmallModel);
        var tensors = GgufFile.Read(file.Path).Tensors;
        var table = tensors.Single(tensor => tensor.Name == "token_embd.weight").Bytes;
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = file.Path };

        using var model = await LlamaModel.LoadAsync(spec, new() { Kernels = kernels }, NullLogger.Instance);

        var resident = File.ReadLines("/proc/self/smaps").SkipWhile(line => !line.EndsWith(file.Path, StringComparison.Ordinal))
            .First(line => line.StartsWith("Rss:", StringComparison.Ordinal));
        var expected = model.Weights.Kernels.Repacks ? 0 : tensors.Sum(tensor => tensor.Bytes) - table;
        Assert.InRange(1024 * long.Parse(resident[4..^2], CultureInfo.InvariantCulture), expected - table / 4, expected + table / 4);
    }
}
