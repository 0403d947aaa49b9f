using System.Numerics.Tensors;

namespace Mesh.Ensemble.Gating;

/// <summary>The hidden states of the gate's reader over one message of a user. Each has length 1.</summary>
/// <param name="Tokens">At each token of the user's text.</param>
/// <param name="After">At each token of the chat template behind it. The reader would begin its answer at the last one.</param>
public sealed record TextStates(float[][] Tokens, float[][] After)
{
    public float[] Last => After.Length > 0 ? After[^1] : Tokens[^1];

    /// <summary>The state so many tokens behind the first of the text, or the nearest that there is.</summary>
    public float[] At(int token) => token < Tokens.Length ? Tokens[Math.Max(0, token)] : token - Tokens.Length < After.Length ? After[token - Tokens.Length] : Last;

    /// <summary>The message as one vector of twice the width: the last state, and the direction of the mean over its tokens.</summary>
    public float[] Summary()
    {
        var mean = new float[Last.Length];
        foreach (var state in Tokens)
            TensorPrimitives.Add(mean, state, mean);
        TensorPrimitives.Divide(mean, Math.Max(TensorPrimitives.Norm<float>(mean), float.Epsilon), mean);
        return [.. Last, .. mean];
    }
}
