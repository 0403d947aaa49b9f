using System.Runtime.Intrinsics;
using Mesh.Contracts.Steps;

namespace Mesh.Sampling;

public enum MixMode
{
    /// <summary><c>p = sum w_i p_i</c>.</summary>
    Arithmetic,
    /// <summary><c>p ~ exp(sum w_i log p_i)</c>, normalised.</summary>
    Geometric,
}

/// <summary>
/// Up to <see cref="MaxAnswers"/> sparse distributions mixed into one. Each expert's answer is normalised first, its tail mass spread evenly over the
/// tokens it does not list, so that the mixture gives an exact probability to every token of the vocabulary. Cost is proportional to the listed entries;
/// nothing is allocated once the buffers have grown. Not safe for concurrent use.
/// Listed tokens beyond the vocabulary are the padding of a larger relative: they are left out before the answer is normalised.
/// </summary>
public sealed class Mixture(int vocabularySize)
{
    public const int MaxAnswers = 16;

    /// <summary>Least tail mass: no token is impossible, or one expert could veto it in the geometric mix.</summary>
    public const float LeastTail = 1e-6f;

    private int[] _slots = new int[vocabularySize];  // token -> 1 + index into the arrays below, 0 when not listed
    private int[] _ids = new int[StepLimits.Entries];
    private double[] _sums = new double[StepLimits.Entries];
    private float[] _logs = new float[StepLimits.Entries];
    private readonly float[] _probabilities = new float[StepLimits.Entries];

    /// <summary>Of each answer: its share of the weights, the log of its mass, and the normalised log-probability of a token that it does not list.</summary>
    private readonly (double Weight, double LogMass, double LogRest)[] _parts = new (double, double, double)[MaxAnswers];
    private double _logNormalizer;

    public int VocabularySize { get; private set; } = vocabularySize;

    /// <summary>Tokens that at least one expert lists, or gives as <see cref="SparseDistribution.Extra"/>.</summary>
    public int Count { get; private set; }

    /// <summary>So many of the first <see cref="Ids"/> are not just extra. Tokens that nobody lists may be more probable than the others.</summary>
    public int TopCount { get; private set; }

    /// <summary>The listed tokens, in no particular order, then the extra ones.</summary>
    public ReadOnlySpan<int> Ids => _ids.AsSpan(0, Count);

    /// <summary>Natural log-probabilities of <see cref="Ids"/>.</summary>
    public ReadOnlySpan<float> LogProbabilities => _logs.AsSpan(0, Count);

    /// <summary>Natural log-probability of every single token that nobody lists.</summary>
    public float UnlistedLogProbability { get; private set; }

    public bool Lists(int token) => _slots[token] != 0;

    /// <summary>Natural log-probability of any token of the vocabulary.</summary>
    public float LogProbability(int token) => _slots[token] is > 0 and var slot ? _logs[slot - 1] : UnlistedLogProbability;

    /// <summary>Forgets what was mixed. It allocates only for a larger vocabulary than it ever had.</summary>
    public void Resize(int size)
    {
        Clear();
        if (size > _slots.Length)
            _slots = new int[size];
        VocabularySize = size;
    }

    /// <summary>Mixes <paramref name="answers"/>, which must be well formed.</summary>
    /// <param name="answers">At least one.</param>
    /// <param name="weights">As many, 0 or more, not all 0; they are normalised here.</param>
    /// <exception cref="ArgumentException">Counts that do not match, or weights that are no weights.</exception>
    public void Mix(ReadOnlySpan<SparseDistribution> answers, ReadOnlySpan<float> weights, MixMode mode)
    {
        var total = 0.0;
        foreach (var weight in weights)
            total += weight >= 0f ? weight : double.NaN;
        if (answers.Length is 0 or > MaxAnswers || answers.Length != weights.Length || !(total > 0) || !double.IsFinite(total))
            throw new ArgumentException(
                $"1 to {MaxAnswers} answers with as many weights of 0 or more are mixed, not {answers.Length} with {weights.Length} of sum {total}.");
        Clear();
        var unlisted = 0.0;
        for (var i = 0; i < answers.Length; i++)
            if (weights[i] > 0f)
                unlisted += Add(answers[i], weights[i] / total, mode, out _parts[i]);
            else
                _parts[i] = default;
        if (mode == MixMode.Arithmetic)
            FinishArithmetic(unlisted);
        else
            FinishGeometric(unlisted);
        TopCount = Count;
        for (var i = 0; i < answers.Length; i++)
            if (weights[i] > 0f)
                AddExtra(answers[i].Extra, answers, mode);
    }

    private void Clear()
    {
        foreach (var id in Ids)
            _slots[id] = 0;
        Count = TopCount = 0;
    }

    /// <summary>Adds the listed entries relative to the expert's unlisted token; returns that token's own part.</summary>
    private double Add(SparseDistribution answer, double weight, MixMode mode, out (double Weight, double LogMass, double LogRest) part)
    {
        var ids = answer.Ids[..(answer.Ids.LastIndexOfAnyInRange(0, VocabularySize - 1) + 1)];
        var logs = answer.LogProbabilities[..ids.Length];
        var probabilities = _probabilities.AsSpan(0, ids.Length);
        var listed = Exponentials(logs, probabilities);
        var others = VocabularySize - ids.Length;
        var tail = others > 0 ? Math.Max(answer.Tail, LeastTail) : 0.0;
        var mass = listed + tail;
        var logMass = Math.Log(mass);
        var logRest = others > 0 ? Math.Log(tail / others) - logMass : 0.0;
        part = (weight, logMass, logRest);
        Reserve(Count + ids.Length);
        if (mode == MixMode.Arithmetic)
        {
            var scale = weight / mass;
            var rest = others > 0 ? scale * tail / others : 0.0;
            for (var i = 0; i < ids.Length; i++)
                _sums[Slot(ids[i])] += scale * probabilities[i] - rest;
            return rest;
        }
        for (var i = 0; i < ids.Length; i++)
            _sums[Slot(ids[i])] += weight * (logs[i] - logMass - logRest);
        return weight * logRest;
    }

    /// <summary>Mixes these tokens anew, one by one and in logarithms: the sums above would round their probabilities away. Their mass is already counted in the tails.</summary>
    private void AddExtra(TokenValues extra, ReadOnlySpan<SparseDistribution> answers, MixMode mode)
    {
        Reserve(Count + extra.Count);
        foreach (var token in extra.Ids)
        {
            if (token >= VocabularySize || _slots[token] > TopCount)
                continue;
            var mixed = mode == MixMode.Arithmetic ? double.NegativeInfinity : -_logNormalizer;
            for (var i = 0; i < answers.Length; i++)
            {
                var (weight, logMass, logRest) = _parts[i];
                if (weight == 0)
                    continue;
                var log = answers[i].Find(token) - logMass ?? logRest;
                mixed = mode == MixMode.Arithmetic ? LogSum(mixed, Math.Log(weight) + log) : mixed + weight * log;
            }
            _logs[Slot(token)] = (float)Math.Min(mixed, 0);
        }
    }

    private static double LogSum(double a, double b) => Math.Max(a, b) + Math.Log(1 + Math.Exp(-Math.Abs(a - b)));

    private void FinishArithmetic(double unlisted)
    {
        for (var i = 0; i < Count; i++)
            _logs[i] = (float)Math.Log(Math.Max(unlisted + _sums[i], double.Epsilon));
        UnlistedLogProbability = (float)Math.Log(Math.Max(unlisted, double.Epsilon));
    }

    private void FinishGeometric(double unlisted)
    {
        var max = Count < VocabularySize ? unlisted : double.NegativeInfinity;
        for (var i = 0; i < Count; i++)
            max = Math.Max(max, unlisted + _sums[i]);
        var sum = (VocabularySize - Count) * Math.Exp(unlisted - max);
        for (var i = 0; i < Count; i++)
            sum += Math.Exp(unlisted + _sums[i] - max);
        var logZ = _logNormalizer = max + Math.Log(sum);
        for (var i = 0; i < Count; i++)
            _logs[i] = (float)(unlisted + _sums[i] - logZ);
        UnlistedLogProbability = (float)(unlisted - logZ);
    }

    private int Slot(int id)
    {
        ref var slot = ref _slots[id];
        if (slot != 0)
            return slot - 1;
        (_ids[Count], _sums[Count]) = (id, 0);
        slot = ++Count;
        return slot - 1;
    }

    private void Reserve(int count)
    {
        if (count <= _ids.Length)
            return;
        var length = Math.Max(count, _ids.Length * 2);
        Array.Resize(ref _ids, length);
        Array.Resize(ref _sums, length);
        Array.Resize(ref _logs, length);
    }

    private static double Exponentials(ReadOnlySpan<float> logs, Span<float> into)
    {
        var i = 0;
        var sums = Vector256<float>.Zero;
        for (; i <= logs.Length - Vector256<float>.Count; i += Vector256<float>.Count)
        {
            var values = Vector256.Exp(Vector256.Create(logs[i..]));
            values.CopyTo(into[i..]);
            sums += values;
        }
        double sum = Vector256.Sum(sums);
        for (; i < logs.Length; i++)
            sum += into[i] = MathF.Exp(logs[i]);
        return sum;
    }
}
