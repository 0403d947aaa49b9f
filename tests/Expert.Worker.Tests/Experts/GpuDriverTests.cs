using Mesh.Inference.Gpus;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace Expert.Worker.Tests.Experts;

/// <summary>The worker's own probe, with stand-ins for drivers. Alone, since the child finds them by the environment.</summary>
[CollectionDefinition(nameof(GpuDriverTests), DisableParallelization = true)]
[Collection(nameof(GpuDriverTests))]
public sealed class GpuDriverTests : IDisposable
{
    private const string Libraries = "LD_LIBRARY_PATH", Working = """
        #include <string.h>
        int cuDriverGetVersion(int *version) { *version = 12080; return 0; }
        int cuInit(unsigned flags) { return 0; }
        int cuDeviceGetCount(int *count) { *count = 1; return 0; }
        int cuDeviceGetName(char *name, int length, int device) { strncpy(name, "Tesla T4", length); return 0; }
        int cuDeviceTotalMem_v2(size_t *bytes, int device) { *bytes = (size_t)16 << 30; return 0; }
        int cuDeviceGetAttribute(int *value, int attribute, int device) { *value = attribute == 75 ? 7 : attribute == 76 ? 5 : 0; return 0; }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly string? _before = Environment.GetEnvironmentVariable(Libraries);

    public GpuDriverTests() => Environment.SetEnvironmentVariable(Libraries, _folder.Path);

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(Libraries, _before);
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task A_driver_that_aborts_ends_in_the_cpu_and_the_next_backend_is_still_looked_at()
    {
        await CompileAsync("libcuda.so.1", "#include <stdlib.h>\nint cuDriverGetVersion(int *version) { abort(); }");

        var survey = await SurveyAsync(GpuSettings.Auto);

        Assert.Equal(("cpu", true), (survey.Hardware.Backend, survey.IsMissed));
        Assert.StartsWith("The NVIDIA driver crashed (exit code 134", survey.Reason);
        Assert.True(survey.Obstacles.Single(obstacle => obstacle.Backend == "vulkan").IsAbsence);
    }

    [SkippableFact]
    public async Task A_card_gets_the_cuda_that_its_driver_and_runtime_allow()
    {
        await CompileAsync("libcuda.so.1", Working);
        await CompileAsync("libcudart.so.12", "");
        await CompileAsync("libcublas.so.12", "");

        var survey = await SurveyAsync(GpuSettings.Auto);

        Assert.Equal(("cuda12", true), (survey.Backend, survey.NeedsDownload));
        Assert.Equal(("Tesla T4", 15L << 30), (survey.Hardware.Gpus[0].Description, survey.Hardware.Gpus[0].BudgetBytes));
        Assert.Contains("supports CUDA 12.8", Assert.Single(survey.Obstacles).Reason);
        Assert.Empty((await SurveyAsync(GpuSettings.Off)).Drivers);
    }

    [SkippableFact]
    public async Task A_card_with_only_its_driver_is_told_how_to_get_cuda_or_vulkan_and_gets_cuda_from_pips_folder()
    {
        await CompileAsync("libcuda.so.1", Working.Replace("12080", "13010"));
        await CompileAsync("libvulkan.so.1", "int vkCreateInstance() { return -9; }");
        var before = Environment.GetEnvironmentVariable("CUDA_PATH");
        Environment.SetEnvironmentVariable("CUDA_PATH", _folder.Path);
        try
        {
            var survey = await SurveyAsync(GpuSettings.Auto);
            Skip.If(survey.Drivers[0].Runtimes.Count > 0, "This machine has a CUDA runtime.");
            Assert.Matches("^cuda13: The CUDA 13 runtime is not found. Run `pip install [^:]* vulkan: Vulkan would do .*libvulkan1", survey.Reason);

            Directory.CreateDirectory(Path.Combine(_folder.Path, "nvidia/cu13/lib"));
            await CompileAsync("nvidia/cu13/lib/libcudart.so.13", "");
            await CompileAsync("nvidia/cu13/lib/libcublas.so.13", "");
            Assert.Equal("cuda13", (await SurveyAsync(GpuSettings.Auto)).Backend);
        }
        finally
        {
            Environment.SetEnvironmentVariable("CUDA_PATH", before);
        }
    }

    [SkippableFact]
    public async Task Integrated_graphics_count_their_shared_heap_too()
    {
        await CompileAsync("libvulkan.so.1", """
            int vkCreateInstance() { return 0; }
            int vkEnumeratePhysicalDevices(void *instance, int *count, void **devices) { *count = 1; return 0; }
            void vkGetPhysicalDeviceProperties(void *device, int *properties) { properties[0] = 1 << 22 | 3 << 12; properties[4] = 1; }
            void vkGetPhysicalDeviceMemoryProperties(void *device, long *memory) { ((int *)memory)[65] = 2; memory[33] = 1L << 29; memory[34] = 1; memory[35] = 1L << 33; }
            """);

        var survey = await SurveyAsync(GpuDriver.Vulkan);

        Assert.Equal((1L << 29) + (1L << 33), survey.Drivers.Single().Devices.Single().TotalBytes);
    }

    private Task<GpuSurvey> SurveyAsync(string mode) =>
        GpuSearch.SurveyAsync(new() { Mode = mode, Probe = HardwareSearch.Probe, CacheFolder = Path.Combine(_folder.Path, "cache") }, TimeProvider.System, CancellationToken.None);

    private async Task CompileAsync(string library, string source)
    {
        const string Compiler = "/usr/bin/gcc";
        Skip.IfNot(OperatingSystem.IsLinux() && File.Exists(Compiler), "gcc is not installed.");
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "driver.c"), source);
        Assert.Equal((0, ""), await Programs.RunAsync(Compiler, ["-shared", "-fPIC", "-o", library, "driver.c"], _folder.Path));
    }
}
