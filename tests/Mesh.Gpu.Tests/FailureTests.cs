using Mesh.Contracts.Steps;
using Mesh.Inference.Tests;
using Mesh.Inference.Tests.Decoding;
using Mesh.Testing;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

[Trait("Suite", "Full")]
public sealed class FailureTests
{
    [SkippableFact]
    public async Task A_model_whose_decodes_keep_failing_gets_fewer_layers_with_each_load()
    {
        using var file = new TemporaryFile().Write(File.ReadAllBytes(Checkout.Model("unix")));
        var (request, reply) = (new StepRequest(), new StepReply());
        request.Reset(SessionId.New(), 1, 0);
        request.Append([5]);
        foreach (var layers in (int[])[5, 3, 0])
        {
            await using var expert = await LoadAsync(Spec(file.Path));
            Assert.Equal(layers, expert.Card.Offload!.GpuLayers);
            foreach (var status in (StepStatus[])[StepStatus.Ok, StepStatus.Refused])
            {
                _ = new FailingDevice(expert.Model);
                await expert.StepAsync(request, reply, default).AsTask().WaitAsync(Limit);
                Assert.Equal((status, status != StepStatus.Ok), (reply.Status, expert.Broken.IsCompleted));
            }
        }
    }
}
