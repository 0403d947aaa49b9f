using Mesh.Learning.Questions;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Tests.Memories;

public sealed class SignKeyTests
{
    [Theory]
    [InlineData(0.9, 36.8)]
    [InlineData(0.5, 85.3)]
    [InlineData(0, 128)]
    public void Keys_differ_in_as_many_signs_as_the_angle_says(double cosine, double signs)
    {
        var random = new SplitMix(1);
        var distances = Enumerable.Range(0, 200).Select(_ =>
        {
            var (one, noise) = (new float[Question.Size], new float[Question.Size]);
            random.AddNoise(one, 1);
            random.AddNoise(noise, 1);
            float[] other = [.. one.Zip(noise, (a, b) => (float)(cosine * a + Math.Sqrt(1 - cosine * cosine) * b))];
            return SignKey.Of(Question.Pack(one)).Distance(SignKey.Of(Question.Pack(other)));
        });

        Assert.Equal(signs, distances.Average(), tolerance: 2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(3000)]
    public void The_scan_finds_the_keys_that_sorting_finds(int count)
    {
        var random = new SplitMix(2);
        var keys = Enumerable.Range(0, count).Select(_ => new SignKey(random.Next(), random.Next(), random.Next(), random.Next())).ToArray();
        var cue = default(SignKey);

        Assert.Equal(keys.Select(key => cue.Distance(key)).Order().Take(64), cue.Nearest(keys, 64).Select(i => cue.Distance(keys[i])).Order());
    }
}
