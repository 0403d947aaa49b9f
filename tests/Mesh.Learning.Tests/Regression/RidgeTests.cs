using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Tests.Regression;

public sealed class RidgeTests
{
    /// <summary>A + I begins with [[3, 1], [1, 2]], whose inverse is [[2, -1], [-1, 3]] / 5; b begins with [5, 10].</summary>
    [Fact]
    public void It_solves_a_system_that_is_known()
    {
        var numbers = new long[ExpertSums.Count];
        (numbers[0], numbers[1], numbers[2], numbers[ExpertSums.Triangle], numbers[ExpertSums.Triangle + 1]) = (2, 1, 1, 5, 10);
        var ridge = new Ridge(new([.. numbers.Select(n => n * ExpertSums.One)]), penalty: 1);
        float[] ones = [1, 1, .. new float[Features.Count - 2]];
        Assert.Equal([0, 5, 0], ridge.Theta[..3].ToArray().Select(value => Math.Round(value, 9)));
        Assert.Equal(5, ridge.Predict(ones), 9);
        Assert.Equal(0.6, ridge.Variance(ones), 9);
    }

    [Fact]
    public void With_much_data_it_finds_the_weights_that_made_the_rewards()
    {
        var (random, numbers) = (new Random(1), new long[ExpertSums.Count]);
        var weights = Vector();
        for (var lesson = 0; lesson < 2000; lesson++)
        {
            var (x, at) = (Vector(), 0);
            var reward = x.Zip(weights, (a, b) => a * b).Sum();
            for (var row = 0; row < x.Length; row++)
            {
                for (var column = 0; column <= row; column++)
                    numbers[at++] += (long)Math.Round(x[row] * x[column] * ExpertSums.One);
                numbers[ExpertSums.Triangle + row] += (long)Math.Round(x[row] * reward * ExpertSums.One);
            }
        }
        Assert.All(weights.Zip(new Ridge(new(numbers), penalty: 1).Theta.ToArray()), pair => Assert.Equal(pair.First, pair.Second, tolerance: 0.005));

        double[] Vector() => [.. Enumerable.Range(0, Features.Count).Select(_ => 2 * random.NextDouble() - 1)];
    }

    [Fact]
    public void Without_data_it_believes_its_centre()
    {
        double[] centre = [.. Enumerable.Range(0, Features.Count).Select(i => i / 4.0)];
        Assert.Equal(centre, new Ridge(new(), penalty: 4, centre).Theta.ToArray());
    }
}
