using System.Numerics.Tensors;
using Mesh.Contracts.Steps;
using Mesh.Inference.Sparse;

namespace Mesh.Inference.Decoding;

/// <summary>The token that the router is likely to draw: the most probable one, or the winner under the noise that the step shares. For one thread.</summary>
internal sealed class DraftChoice
{
    private readonly TopTokens _top = new();

    /// <param name="position">Of the token that is drawn.</param>
    public static int Of(StepRequest request, SparseDistribution distribution, int position)
    {
        var logs = distribution.LogProbabilities;
        var best = TensorPrimitives.IndexOfMax(logs);
        if (request.DraftTemperature == 0f)
            return distribution.Ids[best];
        var race = new TokenRace(request.DraftKey, position);
        for (var i = 0; i < logs.Length; i++)
            race.Enter(distribution.Ids[i], Math.Exp((logs[i] - logs[best]) / request.DraftTemperature));
        return race.Winner;
    }

    /// <param name="listed">Gets the row's probable tokens.</param>
    /// <returns>Null: the logits are no numbers.</returns>
    public int? Of(StepRequest request, ReadOnlySpan<float> row, int position, SparseDistribution listed)
    {
        var logSumExp = RowReduction.LogSumExp(row, out var max);
        if (!float.IsFinite(logSumExp))
            return null;
        listed.Clear();
        _top.Extract(row, max, logSumExp, listed);
        return Of(request, listed, position);
    }
}
