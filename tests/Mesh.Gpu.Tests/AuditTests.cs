using Mesh.Fieldprint.Audits;
using Mesh.Inference.Experts;
using Mesh.Inference.Tests;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Models;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

/// <summary>With the built-in limits, which are the same on every device.</summary>
[Trait("Suite", "Full")]
public sealed class AuditTests
{
    private static readonly string Declared = Checkout.Model("code");

    [SkippableTheory, InlineData(-1), InlineData(3)]
    public async Task Neither_an_honest_GPU_nor_an_honest_CPU_is_accused_by_the_other(int layers)
    {
        await using var gpu = await OnGpuAsync(Spec(Declared) with { GpuLayers = layers });
        await using var cpu = await OnCpuAsync(Spec(Declared));
        Assert.Equal(AuditVerdict.Honest, await AuditAsync(gpu, reference: cpu));
        Assert.Equal(AuditVerdict.Honest, await AuditAsync(cpu, reference: gpu));
    }

    [SkippableFact]
    public async Task Another_model_on_the_GPU_is_found_in_one_session()
    {
        await using var gpu = await OnGpuAsync(Spec(Checkout.Model("generalist")));
        await using var cpu = await OnCpuAsync(Spec(Declared));
        Assert.Equal(AuditVerdict.Breach, await AuditAsync(gpu, reference: cpu));
    }

    [SkippableFact]
    public async Task A_missing_adapter_on_the_GPU_is_found_in_one_session()
    {
        using var adapter = new TemporaryFile().Write(LoraFile.Of("blk.0.attn_output.weight", width: 256, strength: 0.7f));
        await using var gpu = await OnGpuAsync(Spec(Declared));
        await using var cpu = await OnCpuAsync(Spec(Declared) with { Adapters = [new(adapter.Path, 1)] });
        Assert.Equal(AuditVerdict.Breach, await AuditAsync(gpu, reference: cpu));
    }

    [SkippableFact]
    public async Task A_4_bit_copy_is_found_in_one_session_whichever_side_has_the_GPU()
    {
        using var copy = new TemporaryFile();
        ForgedModel.RoundTo4Bits(Declared, copy.Path);
        await using LlamaExpert falseGpu = await OnGpuAsync(Spec(copy.Path)), falseCpu = await OnCpuAsync(Spec(copy.Path));
        await using LlamaExpert gpu = await OnGpuAsync(Spec(Declared)), cpu = await OnCpuAsync(Spec(Declared));
        Assert.Equal(AuditVerdict.Breach, await AuditAsync(falseGpu, reference: cpu));
        Assert.Equal(AuditVerdict.Breach, await AuditAsync(falseCpu, reference: gpu));
    }

    private static async Task<AuditVerdict> AuditAsync(LlamaExpert expert, LlamaExpert reference)
    {
        var session = await Band.ReadAsync(expert, Chat.Text("code", 34));
        return new AuditTest().Add(await Band.CompareAsync(session, reference), PrintLimits.For(reference.Card.Parameters)).Verdict;
    }
}
