using Mesh.Contracts.Experts;
using Mesh.Doctor;
using Mesh.Inference.Gpus;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Doctor;

public sealed class GpuCheckTests
{
    private const string Old = "The NVIDIA driver supports CUDA 12.2, and llama.cpp needs 12.4.";
    private static readonly GpuDriver Nvidia = new(GpuDriver.Cuda, new(12, 2), [new("T4", 16_000_000_000, DeviceKind.Discrete, new(7, 5))]);
    private static readonly Gpu Card = new("GPU0", "T4", 16_000_000_000, 15_000_000_000, SharesMemory: false);

    [Fact]
    public void A_GPU_that_no_backend_can_use_is_a_warning_with_each_reason_once_and_its_remedy()
    {
        GpuObstacle[] obstacles = [new("cuda13", $"{Old} Update the driver."), new("cuda12", $"{Old} Update the driver."), new("vulkan", "No driver.", IsAbsence: true)];
        var findings = GpuCheck.Describe(new(Hardware.CpuOnly, null, [Nvidia], obstacles) { Reason = Old, IsMissed = true });
        Assert.Equal(Severity.Warning, findings[0].Severity);
        Assert.Equal(
            [Finding.Ok("driver", "NVIDIA, for CUDA 12.2, with no runtime: T4 (discrete, 16 GB)"),
                Finding.Warning("backend", $"cuda13 and cuda12 cannot be used. {Old}", "Update the driver.")],
            findings[1..]);
    }

    [Theory, InlineData("cuda", "cuda12", false), InlineData("vulkan", "vulkan", true)]
    public void A_backend_that_was_passed_over_is_a_warning_only_if_a_slower_one_is_used(string api, string backend, bool warns)
    {
        var findings = GpuCheck.Describe(new(new(api, [Card]), backend, [Nvidia], [new("cuda13", Old)]) { NeedsDownload = true });
        Assert.Equal(Finding.Ok("gpu", $"T4 with {backend}: 16 GB, 15 GB for models. Its libraries are downloaded and tried at the first start."), findings[0]);
        Assert.Equal((warns, warns), (findings[^1].Severity == Severity.Warning, findings[^1].Remedy is not null));
    }

    [Theory, InlineData("vulkan", true), InlineData("metal", false)]
    public void Integrated_graphics_come_with_the_setting_that_turns_them_off(string backend, bool advises) =>
        Assert.Equal(advises, $"{GpuCheck.Describe(new(new(backend, [Card with { SharesMemory = true }]), backend, [], [])).Single()}".Contains("Mesh__Gpu=off"));

    [Fact]
    public void A_card_on_Vulkan_for_want_of_the_CUDA_runtime_comes_with_how_to_get_it() => Assert.Equal(
        "CUDA is usually faster than Vulkan. Get it.",
        new GpuSurvey(new("vulkan", [Card]), "vulkan", [], [new("cuda13", Old), new("cuda12", "Get it.", LacksRuntime: true)]).Advice);

    /// <summary>A folder stands for the node, since it is denied to root too.</summary>
    [Fact]
    public void A_render_node_that_cannot_be_opened_is_a_warning()
    {
        using var nodes = new TemporaryFolder();
        File.WriteAllText(Path.Combine(nodes.Path, "renderD128"), "");
        Directory.CreateDirectory(Path.Combine(nodes.Path, "renderD129"));

        var finding = Assert.Single(GpuCheck.RenderNodes(nodes.Path));

        Assert.Equal(Severity.Warning, finding.Severity);
        Assert.All(["renderD129", "usermod -aG render"], words => Assert.Contains(words, $"{finding}"));
        Assert.Empty(GpuCheck.RenderNodes(Path.Combine(nodes.Path, "none")));
    }

    [Fact]
    public void A_machine_without_a_GPU_has_no_problem() => Assert.Equal(
        [Finding.Ok("gpu", "Models run on the CPU. No driver.")],
        GpuCheck.Describe(new(Hardware.CpuOnly, null, [], [new("vulkan", "No driver.", IsAbsence: true)]) { Reason = "No driver." }));
}
