using Mesh.Inference.Gguf;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Gguf;

public sealed class TensorTypeTests
{
    private static readonly GgufBytes Good = new(TestModels.Arithmetic);

    /// <summary>A tensor of the type is read at the size that the library says.</summary>
    [Fact]
    public void Every_type_that_the_library_knows_has_its_size()
    {
        LlamaLibrary.EnsureLoaded();
        var known = 0;
        // 24 to 28 are whole numbers and double precision, which no weights are.
        foreach (var type in Enumerable.Range(0, (int)LlamaLibrary.Layout.TensorTypes).Where(t => t is < 24 or > 28).Select(t => (uint)t))
        {
            if (TensorTypes.Block(type) is not ({ } elements and > 0, { } bytes))
                continue;
            using var file = new TemporaryFile().Write(Good.With(Good.Tensors["token_embd.weight"] + 20, type, 4));
            var tensor = GgufFile.Read(file.Path).Tensors.Single(t => t.Name == "token_embd.weight");
            Assert.Equal((type, tensor.Shape[0] * tensor.Shape[1] / elements * bytes), (tensor.Type, tensor.Bytes));
            known++;
        }
        Assert.InRange(known, 25, 60);
    }

    [Theory, InlineData(4u), InlineData(44u), InlineData(1000u), InlineData(uint.MaxValue)]
    public void A_type_that_it_does_not_know_is_refused(uint type)
    {
        using var file = new TemporaryFile().Write(Good.With(Good.Tensors["token_embd.weight"] + 20, type, 4));
        Assert.Contains($"type {type}", Assert.Throws<ModelLoadException>(() => GgufFile.Read(file.Path)).Message);
    }
}
