namespace Mesh.Contracts.Steps;

/// <summary>
/// A next-token distribution of which only the most probable tokens are listed: up to <see cref="StepLimits.Entries"/> pairs (token id, natural
/// log-probability normalised over the whole vocabulary), ids strictly ascending, and the probability mass of all tokens that are not listed.
/// </summary>
public sealed class SparseDistribution
{
    private readonly int[] _ids = new int[StepLimits.Entries];
    private readonly float[] _logProbabilities = new float[StepLimits.Entries];

    public int Count { get; private set; }

    /// <summary>Mass of the tokens that are not listed, 0 to 1.</summary>
    public float Tail;

    public ReadOnlySpan<int> Ids => _ids.AsSpan(0, Count);

    public ReadOnlySpan<float> LogProbabilities => _logProbabilities.AsSpan(0, Count);

    /// <summary>
    /// Exact log-probabilities of unlisted tokens that <see cref="StepRequest.Biases"/> can make probable: the biased ones, and the next best where listed ones are lowered.
    /// No bias is added to them. Their mass is part of <see cref="Tail"/>, so all else is the same with and without biases, and audits need not know of them.
    /// </summary>
    public TokenValues Extra { get; } = new();

    /// <summary>The range that <see cref="SparseCodec"/> read it with; 0 if it was made or changed here. With the same range, passing it on rounds nothing again.</summary>
    internal byte WireRange { get; set; }

    /// <summary>The log-probability of a listed or extra token; null for any other.</summary>
    public float? Find(int token) => Ids.BinarySearch(token) is >= 0 and var index ? _logProbabilities[index] : Extra.Find(token);

    public void Clear()
    {
        (Count, Tail) = (0, 0f);
        Extra.Clear();
    }

    /// <exception cref="IndexOutOfRangeException">More than <see cref="StepLimits.Entries"/>.</exception>
    public void Add(int id, float logProbability)
    {
        (_ids[Count], WireRange) = (id, 0);
        _logProbabilities[Count++] = logProbability;
    }

    /// <summary>Gives the probability of one token to another, if it is listed. Of two extra tokens, the more probable one counts.</summary>
    public void Move(int from, int to)
    {
        if (from != to && Extra.Find(from) is { } extra)
        {
            Extra.Set(to, Math.Max(extra, Extra.Find(to) ?? extra));
            Extra.Set(from, StepLimits.MinLogProbability);
        }
        var index = Ids.IndexOf(from);
        if (index < 0 || from == to)
            return;
        WireRange = 0;
        var log = _logProbabilities[index];
        Shift(index + 1, index, --Count - index);
        index = Ids.IndexOf(to);
        if (index >= 0)
        {
            var most = Math.Max(log, _logProbabilities[index]);
            // Rounding must not make it more than certain.
            _logProbabilities[index] = Math.Min(Math.Max(most, 0), most + MathF.Log(1 + MathF.Exp(-Math.Abs(log - _logProbabilities[index]))));
            return;
        }
        for (index = Count; index > 0 && _ids[index - 1] > to;)
            index--;
        Shift(index, index + 1, Count++ - index);
        (_ids[index], _logProbabilities[index]) = (to, log);
    }

    public void CopyFrom(SparseDistribution other)
    {
        other.Ids.CopyTo(_ids);
        other.LogProbabilities.CopyTo(_logProbabilities);
        (Count, Tail, WireRange) = (other.Count, other.Tail, other.WireRange);
        Extra.CopyFrom(other.Extra);
    }

    private void Shift(int from, int to, int count)
    {
        _ids.AsSpan(from, count).CopyTo(_ids.AsSpan(to));
        _logProbabilities.AsSpan(from, count).CopyTo(_logProbabilities.AsSpan(to));
    }
}
