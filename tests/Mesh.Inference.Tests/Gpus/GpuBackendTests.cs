using Mesh.Contracts.Settings;
using Mesh.Inference.Gpus;
using Mesh.Inference.Native;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Gpus;

public sealed class GpuBackendTests
{
    private static readonly DriverDevice Software = new("llvmpipe", 0, DeviceKind.Software, new(1, 3)), Radeon = new("Radeon", 0, DeviceKind.Discrete, new(1, 3));
    private static readonly DriverDevice Iris = new("Iris", 0, DeviceKind.Integrated, new(1, 3));

    [Theory]
    [InlineData("13.1", "7.5", "13 12", "cuda13 cuda12")]
    [InlineData("13.0", "8.9", "13", "cuda13")]
    [InlineData("13.0", "12.0", "13", "cuda13")]
    [InlineData("13.0", "8.0", "13 12", "cuda12")]
    [InlineData("13.1", "6.1", "13 12", "cuda12")]
    [InlineData("12.8", "8.6", "13 12", "cuda12")]
    [InlineData("12.2", "7.5", "12", "")]
    [InlineData("13.1", "8.9", "", "")]
    public void Cuda_is_taken_where_driver_card_and_runtime_fit(string driver, string capability, string runtimes, string backends)
    {
        var cuda = new GpuDriver(GpuDriver.Cuda, new(driver), [new("card", 0, DeviceKind.Discrete, new(capability))])
        {
            Runtimes = [.. runtimes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(major => new CudaRuntime(Convert.ToInt32(major, 10), []))],
        };
        GpuBackend[] both = [GpuBackend.Cuda13, GpuBackend.Cuda12];

        Assert.Equal(backends, string.Join(' ', both.Where(backend => backend.ObstacleIn(cuda, null) is null).Select(backend => backend.Name)));
        Assert.DoesNotContain(both, backend => backend.ObstacleIn(cuda, null) is { IsAbsence: true });
    }

    [Theory, InlineData(null, true), InlineData("", true), InlineData("1", false), InlineData("x", false)]
    public void A_software_device_is_taken_only_where_it_is_named(string? visible, bool isAbsence)
    {
        Assert.Equal(isAbsence, GpuBackend.Vulkan.ObstacleIn(Vulkan(Software), visible)!.IsAbsence);
        Assert.Null(GpuBackend.Vulkan.ObstacleIn(Vulkan(Software), "0"));
    }

    [Fact]
    public void An_integrated_gpu_is_taken_where_there_is_no_other()
    {
        Assert.Equal([Radeon], GpuBackend.Vulkan.DevicesOf(Vulkan(Iris, Radeon, Software), null));
        Assert.Equal([Iris], GpuBackend.Vulkan.DevicesOf(Vulkan(Software, Iris), null));
    }

    [Theory]
    [InlineData("libggml-cpu-x64.so libggml-cuda.so fallback/libggml-cuda.so", "libggml-cuda.so", "fallback/libggml-cuda.so")]
    [InlineData("ggml-cpu-x64.dll ggml-cuda.dll", "ggml-cuda.dll", null)]
    [InlineData("ggml-cpu.dll ggml-cuda.dll", null, "ggml-cuda.dll")]
    [InlineData("libggml-cpu-x64.so libggml-vulkan.so", null, null)]
    public void Each_cuda_finds_its_own_library_in_a_folder(string files, string? newer, string? older)
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(Path.Combine(folder.Path, "fallback"));
        foreach (var file in files.Split(' '))
            File.WriteAllText(Path.Combine(folder.Path, file), "");

        Assert.Equal((newer, older), (NameOf(GpuBackend.Cuda13), NameOf(GpuBackend.Cuda12)));
        Assert.Null(LlamaBuild.ForCpu(folder.Path).GpuLibrary);

        string? NameOf(GpuBackend backend) =>
            backend.BuildIn(folder.Path, new(GpuDriver.Cuda, new(), []))?.GpuLibrary is { } library ? Path.GetRelativePath(folder.Path, library).Replace('\\', '/') : null;
    }

    [Theory, InlineData(" OFF ", "vulkan", "off"), InlineData("", "cpu", "off"), InlineData(null, "cuda12", "cuda12"), InlineData("auto", "cuda", "auto")]
    public void The_setting_comes_before_the_build_property(string? setting, string property, string mode) =>
        Assert.Equal(mode, GpuSettings.Read(name => name switch { GpuSettings.Setting => setting, "MeshGpu" => property, _ => null }, "").Mode);

    [Fact]
    public void An_unknown_mode_is_refused() => Assert.StartsWith(
        "Mesh__Gpu is 'rocm'; it must be auto, off,", Assert.Throws<SettingException>(() => GpuSettings.Read(name => name == GpuSettings.Setting ? "rocm" : null, "")).Message);

    private static GpuDriver Vulkan(params DriverDevice[] devices) => new(GpuDriver.Vulkan, new(1, 3), devices);
}
