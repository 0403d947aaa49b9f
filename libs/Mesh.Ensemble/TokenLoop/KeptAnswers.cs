using Mesh.Contracts.Steps;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// What the newest tokens of one answer were drawn from, so that each can be drawn again without an expert. Older ones are overwritten. Pooled, since a full ring holds
/// megabytes; allocates nothing once its steps have grown.
/// </summary>
internal sealed class KeptAnswers
{
    public const int MostSteps = 256;

    private readonly KeptStep[] _steps = new KeptStep[MostSteps];
    private int _next;

    /// <summary>Steps that are kept, 0 to <see cref="MostSteps"/>.</summary>
    public int Count { get; private set; }

    /// <summary>The one that drew a token of the answer, counted from its end: 1 is the newest.</summary>
    public KeptStep FromEnd(int index) => _steps[(_next - index + MostSteps) % MostSteps];

    /// <summary>A step to write the next token's votes to; it takes the place of the oldest.</summary>
    public KeptStep Add()
    {
        var step = _steps[_next] ??= new();
        (_next, Count) = ((_next + 1) % MostSteps, Math.Min(Count + 1, MostSteps));
        return step;
    }

    /// <summary>The newest tokens are no part of the answer any more.</summary>
    public void Drop(int newest)
    {
        newest = Math.Min(newest, Count);
        (_next, Count) = ((_next - newest + MostSteps) % MostSteps, Count - newest);
    }

    public void Clear() => Count = 0;
}

/// <summary>One draw: where, how it was mixed, and the votes.</summary>
internal sealed class KeptStep
{
    private readonly KeptVote[] _votes = new KeptVote[EnsembleOptions.MaxK];
    private int _count;

    /// <summary>Of the text's window and the place in it, which the noise of the draw depends on.</summary>
    public int Epoch { get; private set; }
    public int Position { get; private set; }
    public MixMode Mix { get; private set; }

    /// <summary>Best first.</summary>
    public ReadOnlySpan<KeptVote> Votes => _votes.AsSpan(0, _count);

    public void Begin(int epoch, int position, MixMode mix) => (Epoch, Position, Mix, _count) = (epoch, position, mix, 0);

    /// <param name="expert">Its number in the session.</param>
    /// <param name="score">The gate's, when the token was drawn.</param>
    public void Add(int expert, double score, SparseDistribution distribution)
    {
        ref var vote = ref _votes[_count++];
        vote.Distribution ??= new();
        (vote.Expert, vote.Score) = (expert, score);
        vote.Distribution.CopyFrom(distribution);
    }
}

internal struct KeptVote
{
    public int Expert;
    public double Score;
    public SparseDistribution Distribution;
}
