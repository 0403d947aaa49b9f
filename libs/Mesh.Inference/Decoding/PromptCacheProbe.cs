using Mesh.Contracts.Steps;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Sparse;

namespace Mesh.Inference.Decoding;

/// <summary>What the model says after an entry of the prompt cache: the proof that a state belongs to its tokens. For the decode thread.</summary>
internal sealed class PromptCacheProbe(DecodeContext context, SequenceTable sequences, AbortFlag abort, int vocabulary) : IDisposable
{
    /// <summary>
    /// Nats that log-probabilities may be off by on average. Kernels round differently by the shape of a batch and the machine, which makes less than a tenth;
    /// another text makes whole nats.
    /// </summary>
    private const double Tolerance = 0.25;

    /// <summary>A decode may end early because its threads were kept from their cores.</summary>
    private const int Attempts = 4;

    private readonly BatchBuffer _batch = new(1);
    private readonly TopTokens _top = new();

    /// <summary>Adds an entry's last token to a sequence that holds all before it.</summary>
    /// <returns>The most probable next tokens; null: it could not be computed now.</returns>
    public SparseDistribution? Ask(Sequence sequence, int token)
    {
        var row = Decode(sequence, token);
        var sum = row.IsEmpty ? float.NaN : RowReduction.LogSumExp(row, out _);
        if (!float.IsFinite(sum))
            return null;
        var next = new SparseDistribution();
        _top.Extract(row, System.Numerics.Tensors.TensorPrimitives.Max(row), sum, next);
        return next;
    }

    /// <summary>As <see cref="Ask"/>, and compares.</summary>
    /// <returns>Whether the model says what it said when the entry was made; null: it could not be computed now.</returns>
    public bool? Confirms(Sequence sequence, PromptCacheHead head)
    {
        var row = Decode(sequence, head.Tokens[^1]);
        if (row.IsEmpty)
            return null;
        var (sum, off) = (RowReduction.LogSumExp(row, out _), 0d);
        for (var i = 0; i < head.Next.Count; i++)
            off += head.Next.Ids[i] is var id && (uint)id < (uint)row.Length ? Math.Abs(row[id] - sum - head.Next.LogProbabilities[i]) : double.PositiveInfinity;
        return off / head.Next.Count <= Tolerance;
    }

    public void Dispose() => _batch.Dispose();

    private ReadOnlySpan<float> Decode(Sequence sequence, int token)
    {
        _batch.Clear();
        var length = sequence.Length;
        _batch.Add(token, length, sequence.Number, output: true);
        for (var attempt = 0; attempt < Attempts && sequence.Length == length; attempt++)
        {
            // Whoever raised it meant a batch that is over.
            abort.Lower(unless: false);
            var result = context.Decode(_batch, works: 1, sequence.Id);
            if (result == DecodeResult.Ok)
            {
                sequence.Append(token);
                return context.Logits(0, vocabulary);
            }
            sequences.Rewinder.Resync(sequence);
            if (result != DecodeResult.Aborted)
                break;
        }
        return [];
    }
}
