using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Mesh.Inference.Native;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Kernels;

/// <summary>The kernels keep nothing that another decode could disturb.</summary>
[Trait("Suite", "Full")]
public sealed class ConcurrencyTests
{
    public ConcurrencyTests() => OwnKernels.SkipIfMissing();

    [SkippableFact]
    public unsafe void A_decode_that_is_cancelled_at_any_node_leaves_the_next_one_right()
    {
        var nodesLeft = int.MaxValue;
        var address = (nint)(&nodesLeft);
        using var reader = new KernelContext(
            TestModels.Arithmetic, KernelSource.Auto, parameters => parameters with { AbortCallback = &CountDown, AbortUser = address });
        var expected = reader.Read();
        // These are all nodes of the first block, and some of the second.
        for (var nodes = 1; nodes < 30; nodes++)
        {
            reader.Context.Clear();
            nodesLeft = nodes;
            Assert.Equal(DecodeResult.Aborted, reader.Decode([.. Enumerable.Range(1, nodes % 2 == 0 ? 37 : 1)]));
            nodesLeft = int.MaxValue;
            Assert.True(expected.AsSpan().SequenceEqual(reader.Read()), $"It was cancelled after {nodes} nodes.");
        }
        Assert.NotEmpty(reader.Census.Own);
    }

    [SkippableFact]
    public async Task Models_that_decode_at_once_answer_as_alone_while_garbage_is_collected()
    {
        using var other = new QuantizedModel(TestModels.Embedded("code"), "Q4_K", "attn");
        await Task.WhenAll(((string[])[TestModels.Arithmetic, TestModels.Arithmetic, other.Path]).Select(path =>
        {
            var reader = new KernelContext(path, KernelSource.Auto);
            return (Reader: reader, Alone: reader.Read());
        }).ToArray().Select(one => Task.Factory.StartNew(() =>
        {
            using var reader = one.Reader;
            for (var round = 0; round < 8; round++)
            {
                Assert.True(one.Alone.AsSpan().SequenceEqual(reader.Read()));
                GC.Collect(0);
            }
            Assert.NotEmpty(reader.Census.Own);
        }, TaskCreationOptions.LongRunning))).WaitAsync(TimeSpan.FromMinutes(5));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static unsafe byte CountDown(nint nodesLeft) => --*(int*)nodesLeft > 0 ? (byte)0 : (byte)1;
}
