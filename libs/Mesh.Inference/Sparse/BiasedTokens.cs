using Mesh.Contracts.Steps;

namespace Mesh.Inference.Sparse;

/// <summary>Finds the unlisted tokens that a step's biases can make probable: <see cref="SparseDistribution.Extra"/>. For one thread; it owns its scratch.</summary>
internal sealed class BiasedTokens(TopTokens top)
{
    private readonly SparseDistribution _next = new();
    private float[] _lowered = [];

    /// <param name="listed">Has the row's probable tokens, and gets the others.</param>
    public void Add(ReadOnlySpan<float> row, float logSumExp, TokenValues biases, SparseDistribution listed)
    {
        var lowersListed = false;
        for (var i = 0; i < biases.Count && biases.Ids[i] < row.Length; i++)
            if (listed.Ids.BinarySearch(biases.Ids[i]) >= 0)
                lowersListed |= biases.Values[i] < 0;
            else if (float.IsFinite(biases.Values[i]))
                AddExtra(biases.Ids[i], row, logSumExp, listed);
        if (lowersListed)
            AddNext(row, logSumExp, biases, listed);
    }

    private static void AddExtra(int token, ReadOnlySpan<float> row, float logSumExp, SparseDistribution listed) =>
        listed.Extra.Set(token, Math.Clamp(row[token] - logSumExp, StepLimits.MinLogProbability, 0f));

    /// <summary>The tokens that take the place of lowered ones. Positive biases are left out, since a grammar may forbid the tokens that they raise.</summary>
    private void AddNext(ReadOnlySpan<float> row, float logSumExp, TokenValues biases, SparseDistribution listed)
    {
        if (_lowered.Length < row.Length)
            _lowered = new float[row.Length];
        var lowered = _lowered.AsSpan(0, row.Length);
        row.CopyTo(lowered);
        for (var i = 0; i < biases.Count && biases.Ids[i] < row.Length; i++)
            lowered[biases.Ids[i]] += Math.Min(0f, biases.Values[i]);
        var sum = RowReduction.LogSumExp(lowered, out var max);
        if (!float.IsFinite(sum))
            return;
        _next.Clear();
        top.Extract(lowered, max, sum, _next);
        foreach (var token in _next.Ids)
            if (listed.Ids.BinarySearch(token) < 0)
                AddExtra(token, row, logSumExp, listed);
    }
}
