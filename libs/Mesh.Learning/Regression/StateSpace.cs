using System.Runtime.Intrinsics;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>
/// Makes features of one reader's states. Raw states all point nearly the same way, so their mean is taken off, and what is left is measured along the axes in which
/// the rated questions differ most (principal components). It follows from the lessons alone, so one that is forgotten leaves no trace in it.
/// </summary>
internal sealed class StateSpace
{
    /// <summary>The other places go to the hashed words: where all rated questions are of one kind, the mean takes off just what tells that kind from others.</summary>
    private const int Axes = 9;

    private const float StateLength = 1, WordsLength = 0.7f;

    /// <summary>Of more states an even sample gives the axes, which keeps a fit quick.</summary>
    private const int MostSampled = 512;

    /// <summary>Of the power method. A ridge regression needs only the space that the axes span, and that roughly.</summary>
    private const int Rounds = 6;

    /// <summary>A squared distance that rounding a sketch to bytes can make. Less than that is not blown up to full length.</summary>
    private const float Noise = 1e-4f;

    private const int Size = StateSketch.Size;

    private readonly float[] _mean = new float[Size];
    private readonly float[][] _axes;

    /// <param name="weights">One for each state, above 0: who cannot outvote the others cannot turn the axes either.</param>
    public StateSpace(IReadOnlyList<StateSketch> states, IReadOnlyList<double> weights)
    {
        var total = weights.Sum();
        for (var i = 0; i < states.Count; i++)
            Add(_mean, states[i].Direction, (float)(weights[i] / total));
        var scatter = Scatter(states, weights);
        _axes = [.. Enumerable.Range(0, Axes).Select(axis => Enumerable.Range(1, Size).Select(i => Features.Mix((ulong)(axis * Size + i)) % 2 == 0 ? 1f : -1f).ToArray())];
        for (var round = 0; round < Rounds; round++)
            for (var axis = 0; axis < Axes; axis++)
                _axes[axis] = Turned(axis, scatter);
    }

    /// <summary>As <see cref="Features.Write"/>, for a question with a state of this reader.</summary>
    public void Write(Question question, double prior, Span<float> features)
    {
        Features.Write(question, prior, features);
        Span<float> centred = stackalloc float[Size];
        Centre(question.State!, centred);
        var (along, squares) = (Features.Plain, Noise);
        for (var axis = 0; axis < Axes; axis++)
        {
            features[along + axis] = Dot(_axes[axis], centred);
            squares += features[along + axis] * features[along + axis];
        }
        foreach (ref var feature in features.Slice(along, Axes))
            feature *= StateLength / MathF.Sqrt(squares);
        foreach (ref var feature in features[(along + Axes)..^1])
            feature *= WordsLength * MathF.Sqrt((float)Features.Projected / (Features.Projected - Axes));
    }

    /// <summary>The covariance, with noise on the diagonal: so there are enough axes even where all states are the same.</summary>
    private float[][] Scatter(IReadOnlyList<StateSketch> states, IReadOnlyList<double> weights)
    {
        var step = (states.Count + MostSampled - 1) / MostSampled;
        int[] sample = [.. Enumerable.Range(0, states.Count).Where(i => i % step == 0)];
        var (scatter, centred, total) = (new float[Size][], new float[Size], sample.Sum(i => weights[i]));
        for (var row = 0; row < Size; row++)
            (scatter[row] = new float[Size])[row] = Noise;
        foreach (var i in sample)
        {
            Centre(states[i], centred);
            for (var row = 0; row < Size; row++)
                Add(scatter[row], centred, (float)(weights[i] / total) * centred[row]);
        }
        return scatter;
    }

    /// <summary>One step towards the largest spread that the axes before it leave.</summary>
    private float[] Turned(int axis, float[][] scatter)
    {
        var turned = Array.ConvertAll(scatter, row => Dot(row, _axes[axis]));
        foreach (var earlier in _axes.AsSpan(0, axis))
            Add(turned, earlier, -Dot(earlier, turned));
        var length = MathF.Sqrt(Dot(turned, turned));
        return length > 0 ? Array.ConvertAll(turned, value => value / length) : turned;
    }

    private void Centre(StateSketch state, Span<float> centred)
    {
        state.Direction.CopyTo(centred);
        Add(centred, _mean, -1);
    }

    /// <summary>Four lanes on every processor, here and below: with wider ones, routers on different machines would round differently.</summary>
    private static float Dot(ReadOnlySpan<float> one, ReadOnlySpan<float> other)
    {
        var sums = Vector128<float>.Zero;
        for (var i = 0; i < Size; i += Vector128<float>.Count)
            sums += Vector128.Create(one[i..]) * Vector128.Create(other[i..]);
        return sums[0] + sums[1] + sums[2] + sums[3];
    }

    private static void Add(Span<float> sum, ReadOnlySpan<float> values, float factor)
    {
        for (var i = 0; i < Size; i += Vector128<float>.Count)
            (Vector128.Create<float>(sum[i..]) + Vector128.Create(values[i..]) * factor).CopyTo(sum[i..]);
    }
}
