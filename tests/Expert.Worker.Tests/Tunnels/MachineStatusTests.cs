using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Expert.Worker.Tests.Tunnels;

public sealed class MachineStatusTests
{
    [Fact]
    public void What_an_honest_machine_says_of_its_GPU_is_passed_on()
    {
        var offload = new Offload("CUDA0 (NVIDIA GeForce RTX 4090)", 20, 33, 600, "The GPU is full.");
        var clean = Clean(offload, gpuBytes: 1500);
        Assert.Equal((offload, 1500), (clean.Model!.Offload, clean.Memory!.GpuBytes));
        Assert.Null(Clean(null).Model!.Offload);
    }

    [Fact]
    public void Its_numbers_are_bounded_and_its_texts_are_short_plain_lines()
    {
        var clean = Clean(new("\e[2JGPU\n\u202e0", int.MaxValue, -5, long.MaxValue, new('x', 100_000)), gpuBytes: long.MaxValue);
        Assert.Equal((new Offload("[2JGPU 0", 1, 1, 1L << 46, new('x', 1000)), 2000), (clean.Model!.Offload, clean.Memory!.GpuBytes));
        Assert.Equal(new("GPU", 1, 2, 0), Clean(new(null!, 1, 2, -1, "\0")).Model!.Offload);
        Assert.Equal(new(Hardware.Cpu, 0, 2, 0), Clean(new("CUDA0", -1, 2, 500)).Model!.Offload);
    }

    [Fact]
    public void What_it_says_of_a_projector_is_passed_on_within_bounds()
    {
        Assert.Equal(new("ab12", "gemma3", 5), Told(new("ab12", "gemma3", 5)).Projector);
        Assert.Equal(new("ab12", "unknown", 1L << 46), Told(new("ab12", null!, long.MaxValue)).Projector);
        Assert.Equal(1024, Told(new("ab12", "gemma3", 5) { ImageTokens = 1 }).Projector!.ImageTokens);
        Assert.All([null!, "", "not hex", new string('a', 65)], id => Assert.Null(Told(new(id, "gemma3", 5)).Projector));
        Assert.Equal(new('x', 2000), Told(null, new('x', 9999)).ProjectorRefusal);

        static ModelCard Told(ProjectorCard? projector, string? refusal = null) => MachineStatus.Clean(new()
        {
            Id = ExpertId.Parse("sam"),
            State = ExpertState.Ready,
            Model = new ScriptedLoader().Inspect(Checkout.Spec("unix"), 0) with { Projector = projector, ProjectorRefusal = refusal },
        }, "sam").Model!;
    }

    [Theory, InlineData("mesh avx512", "mesh avx512"), InlineData("\e[2Jggml\nzen4\u202e", "[2Jggml zen4"), InlineData("\0", null)]
    [InlineData("a name that is much too long for a column", "a name that is much too long for")]
    public void The_name_of_its_kernels_is_a_short_plain_line(string told, string? clean) =>
        Assert.Equal(clean, MachineStatus.CleanCard(Clean(null).Model! with { Kernels = told }, "sam").Kernels);

    [Fact]
    public void Its_reason_cannot_steer_a_terminal() =>
        Assert.Equal("[2Jno room", MachineStatus.Clean(new() { Id = ExpertId.Parse("sam"), State = ExpertState.Refused, Reason = "\e[2Jno\nroom" }, "sam").Reason);

    [Fact]
    public void Its_hardware_is_passed_on_within_bounds()
    {
        var own = OwnComputer.With(new("cuda", [new("CUDA0", "RTX 4090", 24, 20, false)]));
        Assert.True(own is { Cpu.Length: > 0, Cores: > 0, MemoryBytes: > 0 });
        Assert.Equal(own, Clean(own));
        Assert.Equal(new("a b", 0, 1L << 46, []), Clean(new Computer("\0a\nb", -1, long.MaxValue, null!)));
        var many = Clean(new Computer(null, 1, 1, [null!, .. Enumerable.Repeat(new Gpu(null!, new('x', 999), -1, -1, false), 99)]));
        Assert.Equal(Enumerable.Repeat(new Gpu("GPU", new('x', 100), 0, 0, false), 16), many.Gpus);

        static Computer Clean(Computer told) => MachineStatus.Clean(new() { Id = ExpertId.Parse("sam"), State = ExpertState.Loading, Computer = told }, "sam").Computer!;
    }

    private static ExpertStatus Clean(Offload? offload, long gpuBytes = 0) => MachineStatus.Clean(new()
    {
        Id = ExpertId.Parse("sam"),
        State = ExpertState.Ready,
        Memory = new("theirs", 2000, gpuBytes),
        Model = new()
        {
            Name = "sam",
            ModelPath = "/sam.gguf",
            TokenizerFingerprint = "t",
            VocabularySize = 10,
            ContextLength = 10,
            Parameters = 10,
            MemoryBytes = 1000,
            TokensPerSecond = 1,
            PromptTokensPerSecond = 1,
            Offload = offload,
        },
    }, "sam");
}
