using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Gpus;
using Mesh.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Gpu.Tests;

/// <summary>Loads models in a process that got its libraries as a worker does, and checks where they compute.</summary>
internal static partial class Experts
{
    /// <summary>The software device compiles each shader at its first use, which takes minutes on a busy machine.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static readonly Lazy<Task> Search = new(SearchAsync);

    public static ExpertSpec Spec(string path) => new() { Id = ExpertId.Parse("test"), ModelPath = path };

    /// <summary>With the layers that <paramref name="spec"/> asks for on the GPU; all of them if it leaves that open.</summary>
    public static async Task<LlamaExpert> OnGpuAsync(ExpertSpec spec, InferenceOptions? options = null, ILogger? logger = null)
    {
        var expert = await LoadAsync(spec, options, logger);
        var offload = expert.Card.Offload!;
        Assert.True(offload.GpuLayers > 0, offload.Reason);
        TestGpu.AssertIs(offload.Device);
        Assert.Equal(spec.GpuLayers is -1 or ExpertSpec.FittingLayers ? offload.Layers : spec.GpuLayers, offload.GpuLayers);
        return expert;
    }

    public static async Task<LlamaExpert> OnCpuAsync(ExpertSpec spec, InferenceOptions? options = null)
    {
        var expert = await LoadAsync(spec with { GpuLayers = 0, Threads = 1 }, options);
        Assert.Equal((Hardware.Cpu, 0), (expert.Card.Offload!.Device, expert.Card.Offload.GpuLayers));
        return expert;
    }

    public static async Task<LlamaExpert> LoadAsync(ExpertSpec spec, InferenceOptions? options = null, ILogger? logger = null)
    {
        TestGpu.SkipIfMissing();
        await Search.Value.WaitAsync(Limit);
        return await LlamaExpert.LoadAsync(spec, options ?? new(), logger ?? NullLogger.Instance).WaitAsync(Limit);
    }

    private static async Task SearchAsync()
    {
        foreach (var (name, value) in TestGpu.Variables)
        {
            // The first is for child processes. Native code sees only the second.
            Environment.SetEnvironmentVariable(name, value);
            if (!OperatingSystem.IsWindows())
                Assert.Equal(0, setenv(name, value, overwrite: 1));
        }
        var settings = GpuSettings.Read(name => Environment.GetEnvironmentVariable(name.Replace(":", "__")), typeof(Experts).Assembly.GetName().Name!);
        var survey = await GpuSearch.UseAsync(settings, progress: null, TimeProvider.System, CancellationToken.None);
        Assert.True(survey.Hardware.Gpus.Count > 0, survey.Reason);
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)] private static partial int setenv(string name, string value, int overwrite);
}
