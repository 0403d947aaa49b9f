using System.Diagnostics.Metrics;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

[Trait("Suite", "Full")]
public sealed class RoomTests : IDisposable
{
    private readonly TemporaryFile _file =
        new TemporaryFile().Write(new GgufBytes(Checkout.Model("scripture")).With("llama.context_length", 16_384u));

    public void Dispose() => _file.Dispose();

    [SkippableFact]
    public async Task A_long_prompt_is_read_in_larger_batches()
    {
        await using var gpu = await OnGpuAsync(Spec(_file.Path) with { GpuLayers = 2 });
        await using var cpu = await OnCpuAsync(Spec(_file.Path));
        var batches = new List<int>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, to) =>
        {
            if (instrument.Name == "mesh.decode.batch")
                to.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, tokens, _, _) => batches.Add(tokens));
        listener.Start();
        using var chat = new Chat(gpu);
        await chat.AddAsync(Chat.Text("scripture", 2049));
        Assert.InRange(batches.Max(), 1024, 2048);
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    [SkippableFact]
    public async Task A_model_that_only_just_fits_answers_with_an_8_bit_cache()
    {
        var spec = Spec(_file.Path);
        await using var cpu = await OnCpuAsync(spec);
        await using var gpu = await OnGpuAsync(spec, new() { GpuBudget = LlamaModel.Inspect(spec, new()).GpuBytes });
        Assert.NotEqual(CacheShape.F16, gpu.Model.Plan.KvType);
        await Band.AssertWithinAsync(await Band.ReadAsync(gpu, Chat.Text("scripture", 34)), cpu);
    }
}
