using System.Numerics.Tensors;
using Mesh.Documents.Search;

namespace Mesh.Documents.Tests.Search;

public sealed class PackedVectorTests
{
    [Theory, InlineData(3), InlineData(384), InlineData(1000), InlineData(4096)]
    public void A_cosine_stays_within_a_hundredth(int size)
    {
        var random = new Random(size);
        float[] Any() => [.. Enumerable.Range(0, size).Select(_ => random.NextSingle() - 0.3f)];
        float[] most = [.. Enumerable.Repeat(-5f, size)];
        foreach (var (one, other) in Enumerable.Range(0, 20).Select(_ => (Any(), Any())).Append((most, most)))
            Assert.Equal(TensorPrimitives.CosineSimilarity<float>(one, other), PackedVector.Of([one]).CosineTo(PackedVector.Of([other])), 0.01f);
    }

    [Fact]
    public void Several_count_alike_whatever_their_lengths() =>
        Assert.Equal(1, PackedVector.Of([[10, 0], [0, 1]]).CosineTo(PackedVector.Of([[1, 1]])), 0.001f);

    [Fact]
    public void One_that_is_missing_empty_broken_or_of_another_model_is_near_to_nothing() => Assert.All(
        [default, PackedVector.Of([[0, 0]]), PackedVector.Of([[float.NaN, 1]]), PackedVector.Of([[.. Enumerable.Repeat(1f, 100)]])],
        (PackedVector other) => Assert.True(float.IsNaN(PackedVector.Of([[1, 1]]).CosineTo(other))));
}
