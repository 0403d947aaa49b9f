using System.Buffers.Binary;
using System.Security.Cryptography;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;

namespace Mesh.Sampling;

/// <summary>
/// Draws the tokens of one completion. Only tokens that at least one expert lists are drawn (renormalised): the evenly spread tail says how much mass the
/// others have together, not which of them makes sense, so drawing from it would be noise. Not safe for concurrent use.
/// </summary>
public sealed partial class Sampler
{
    private readonly CandidateHeap _heap = new();
    private readonly ulong _seed;
    private readonly SamplingOptions _options;
    private readonly ITokenConstraint? _constraint;
    private readonly Penalties? _penalties;
    private readonly int[] _raised;
    private readonly DryPenalty? _dry;
    private readonly Mirostat? _mirostat;
    private int[] _ids = new int[256];
    private float[] _logits = new float[256];
    private int _count, _kept, _greedy, _accepted;
    private double _keptMass;
    private bool _isPrepared;

    /// <param name="seed">Used when the options have none.</param>
    /// <param name="vocabulary">Spells tokens for <see cref="DryOptions.Breakers"/>.</param>
    public Sampler(SamplingOptions options, ReadOnlySpan<int> prompt, ulong seed, ITokenConstraint? constraint = null, IVocabulary? vocabulary = null)
    {
        (_options, _constraint) = (options, constraint);
        _seed = options.Seed is { } chosen ? (ulong)chosen : seed;
        Coin = options.Xtc is null ? 0 : _seed;
        _raised = options.LogitBias is { } biases ? [.. biases.Where(bias => bias.Value > 0f).Select(bias => bias.Key)] : [];
        _mirostat = options.Mirostat is { } mirostat ? new(mirostat) : null;
        _dry = options.Dry is { } dry ? new(dry, vocabulary) : null;
        _dry?.Restart(prompt);
        if (!options.Penalizes)
            return;
        _penalties = new(options);
        foreach (var token in prompt)
            _penalties.See(token, generated: 0);
    }

    /// <summary>That of the options or, without one, the constructor's: another sampler with it draws the same.</summary>
    public ulong Seed => _seed;

    /// <summary>The key of XTC's coin, or 0 without XTC. It is the seed, so only those may know it who may know the noise.</summary>
    public ulong Coin { get; init; }

    public bool IsConstrained => _constraint is not null;

    /// <summary>Mirostat's limit in bits; 0 without Mirostat.</summary>
    public double MirostatLimit
    {
        get => _mirostat?.Limit ?? 0;
        internal set => _mirostat?.Limit = value;
    }

    /// <summary>Makes <paramref name="mixture"/> the distribution that the next calls are about.</summary>
    /// <exception cref="ConstraintException">No token is allowed.</exception>
    public void Prepare(Mixture mixture)
    {
        _dry?.Prepare();
        Collect(mixture);
        Constrain(mixture);
        if (_count == 0)
            throw new ConstraintException();
        var best = 0;
        for (var i = 1; i < _count; i++)
            if (_logits[i] > _logits[best] || (_logits[i] == _logits[best] && _ids[i] < _ids[best]))
                best = i;
        (_greedy, _isPrepared) = (-1, true);
        if (_mirostat is null && _options is not { Xtc: null, DynamicTemperature: null })
        {
            Truncate(_logits[best], scale: 1);
            ApplyXtcAndTemperature();
        }
        else if (!(_options.Temperature > 0f))
            _greedy = _ids[best];
        else if (_mirostat is null)
            Truncate(_logits[best], 1.0 / _options.Temperature);
        else
        {
            Weigh(_logits[best], 1.0 / _options.Temperature, least: 0);
            KeepHeaviest(_mirostat.Kept(_heap, mixture.VocabularySize));
        }
    }

    /// <summary>The probability of drawing <paramref name="token"/>, after all settings.</summary>
    public double Probability(int token) => _greedy >= 0
        ? token == _greedy ? 1 : 0
        : _heap.Ids(_kept).IndexOf(token) is >= 0 and var index ? Math.Min(1, _heap.Weights(_kept)[index] / _keptMass) : 0;

    /// <summary>The token that wins the <see cref="TokenRace"/> of this key and position: the same one however often it is asked.</summary>
    /// <param name="position">Of the token in the text, 0-based.</param>
    public int Draw(ulong key, int position)
    {
        if (_greedy >= 0)
            return _greedy;
        var race = new TokenRace(key, position);
        var ids = _heap.Ids(_kept);
        var weights = _heap.Weights(_kept);
        for (var i = 0; i < ids.Length; i++)
            race.Enter(ids[i], weights[i]);
        return race.Winner;
    }

    /// <summary>The key of the noise: not the seed itself, though who tries small seeds one by one finds a chosen one. A text whose window has slid needs another, since its positions come again.</summary>
    public ulong Key(int epoch)
    {
        Span<byte> source = stackalloc byte[sizeof(ulong) + sizeof(int)];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(source, _seed);
        BinaryPrimitives.WriteInt32LittleEndian(source[sizeof(ulong)..], epoch);
        SHA256.HashData(source, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }

    /// <summary><paramref name="token"/> is now part of the text.</summary>
    public void Accept(int token)
    {
        _penalties?.See(token, generated: 1);
        _dry?.Accept(token);
        // Mirostat learns nothing from tokens that are only read again.
        if (_mirostat is not null && _isPrepared && Probability(token) is > 0 and var probability)
            _mirostat.Observe(probability);
        (_accepted, _isPrepared) = (_accepted + 1, false);
        _constraint?.Accept(token);
    }

    /// <summary>Takes the newest tokens of the answer back. The constraint and Mirostat's limit stay as they are.</summary>
    /// <param name="text">What remains, with the prompt.</param>
    internal void TakeBack(int count, ReadOnlySpan<int> text)
    {
        for (var i = 0; i < count; i++)
            _penalties?.TakeBack();
        _dry?.Restart(text);
        (_accepted, _isPrepared) = (_accepted - count, false);
    }

    private void Collect(Mixture mixture)
    {
        _count = 0;
        Reserve(mixture.Count);
        mixture.Ids.CopyTo(_ids);
        mixture.LogProbabilities.CopyTo(_logits);
        _count = mixture.Count;
        // An expert that was not told the biases says nothing of biased tokens that it does not list.
        foreach (var token in _raised)
            if ((uint)token < (uint)mixture.VocabularySize && !mixture.Lists(token))
                Add(token, mixture.UnlistedLogProbability);
        if (_penalties is null && _dry is null && _options.LogitBias is null)
            return;
        var kept = 0;
        for (var i = 0; i < _count; i++)
            if (Adjusted(_ids[i], _logits[i]) is > float.NegativeInfinity and var logit)
                (_ids[kept], _logits[kept++]) = (_ids[i], logit);
        _count = kept;
    }

    private float Adjusted(int token, float logit) => (_penalties?.Apply(token, logit) ?? logit) + BiasOf(token) - (_dry?.Of(token) ?? 0f);

    private float BiasOf(int token) => _options.LogitBias is { } biases && biases.TryGetValue(token, out var bias) ? bias : 0f;

    private void Constrain(Mixture mixture)
    {
        if (_constraint is null)
            return;
        var (kept, areAllLowered) = (0, true);
        for (var i = 0; i < _count; i++)
        {
            if (!_constraint.Allows(_ids[i]))
                continue;
            areAllLowered &= BiasOf(_ids[i]) < 0f;
            (_ids[kept], _logits[kept++]) = (_ids[i], _logits[i]);
        }
        _count = kept;
        // A token must not win only because its negative bias made it a candidate.
        if (!areAllLowered)
            return;
        foreach (var token in _constraint.Propose())
            if ((uint)token < (uint)mixture.VocabularySize && BiasOf(token) > float.NegativeInfinity && !_ids.AsSpan(0, kept).Contains(token))
                Add(token, Adjusted(token, mixture.LogProbability(token)));
    }

    private void Add(int token, float logit)
    {
        Reserve(_count + 1);
        (_ids[_count], _logits[_count]) = (token, logit);
        _count++;
    }

    private void Reserve(int count)
    {
        if (count <= _ids.Length)
            return;
        var length = Math.Max(count, _ids.Length * 2);
        Array.Resize(ref _ids, length);
        Array.Resize(ref _logits, length);
    }
}
