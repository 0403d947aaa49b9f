using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Loading;

namespace Mesh.Inference.Decoding;

/// <summary>One K/V sequence: the tokens it holds and the logits after the last of them. Owned by a session, or a finished one's, kept for its prefix.</summary>
internal sealed class Sequence(int id, int number, int capacity, int vocabulary)
{
    private int[] _tokens = new int[Math.Min(capacity, ContextPlan.Usual)];
    private float[] _scores = new float[Math.Min(capacity, ContextPlan.Usual)];
    private float[]? _row;

    /// <summary>After a rewind, the arrays still hold the tokens and scores up to here.</summary>
    private int _rewoundFrom;

    public int Id { get; } = id;

    /// <summary>llama_seq_id, in its context.</summary>
    public int Number { get; } = number;

    /// <summary>Whose it is; default when free or cached.</summary>
    public SessionId Session { get; set; }

    /// <summary>Who may reuse its tokens. It stays when the session ends.</summary>
    public CacheScope Scope { get; set; }

    /// <summary>Its owner was deleted while it was in use. Its session may finish, but its text is not kept.</summary>
    public bool IsDeleted { get; set; }

    public int Length { get; private set; }

    /// <summary>The position that llama.cpp gets for the next token. With M-RoPE, images make it less than <see cref="Length"/>.</summary>
    public int NextPosition { get; private set; }

    /// <summary>Tokens of its session's prompt that others had computed. What an interrupted first step computed is not among them.</summary>
    public int Inherited { get; set; }

    /// <summary>Tokens of the prompt that its last session began with.</summary>
    public int PromptLength { get; set; }

    /// <summary>Tokens of a prompt that some earlier text began with too, whether they could be used or not.</summary>
    public int Common { get; set; }

    /// <summary>Its cells are another sequence's too, and nothing has been cut or decoded since.</summary>
    public bool IsCopy { get; set; }

    /// <summary>Its last step brought or asked for drafts, so the next one may take some tokens back.</summary>
    public bool HasDrafts { get; set; }

    /// <summary>Null until a step of its session needs them.</summary>
    public SessionDraws? Draws { get; set; }

    /// <summary>Grows with every use; the least is evicted first.</summary>
    public long LastUse { get; set; }

    /// <summary>When that was, as a timestamp.</summary>
    public long LastUseTime { get; set; }

    /// <summary>A step works on it now.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Position of the token after which <see cref="Row"/> are the logits; -1 when there is none.</summary>
    public int RowPosition { get; private set; } = -1;

    public float RowLogSumExp { get; private set; }

    public ReadOnlySpan<int> Tokens => _tokens.AsSpan(0, Length);

    /// <summary>The natural log-probability of each token after those before it; NaN where that was not computed.</summary>
    public ReadOnlySpan<float> Scores => _scores.AsSpan(0, Length);

    public ReadOnlySpan<float> Row => _row;

    /// <summary>What <see cref="NextPosition"/> would be after a cut to this length.</summary>
    public int PositionOf(int length) => NextPosition - ImageCells.Positions(Tokens[length..]);

    public int CommonPrefix(ReadOnlySpan<int> tokens) => Tokens.CommonPrefixLength(tokens);

    public void Append(int token, float score = float.NaN)
    {
        Reserve(Length + 1);
        if (Length >= _rewoundFrom || _tokens[Length] != token)
            _rewoundFrom = 0;
        else if (float.IsNaN(score))
            score = _scores[Length];
        (_tokens[Length], _scores[Length]) = (token, score);
        Length++;
        NextPosition += ImageCells.IsCell(token) ? ImageCells.Positions([token]) : 1;
    }

    /// <summary>Goes back further than it was asked to. The tokens that are read again keep their scores.</summary>
    public void Rewind(int length)
    {
        var from = Math.Max(Length, _rewoundFrom);
        Truncate(length);
        _rewoundFrom = from;
    }

    /// <summary>The tokens that are read again after a rewind get no old scores.</summary>
    public void ForgetRewound() => _rewoundFrom = 0;

    public void Truncate(int length)
    {
        NextPosition = PositionOf(Math.Min(Length, length));
        (Length, _rewoundFrom) = (Math.Min(Length, length), 0);
        if (RowPosition >= Length)
            RowPosition = -1;
    }

    /// <param name="scores">One for each token, or none.</param>
    public void Fill(ReadOnlySpan<int> tokens, ReadOnlySpan<float> scores = default)
    {
        Reserve(tokens.Length);
        tokens.CopyTo(_tokens);
        _scores.AsSpan(0, tokens.Length).Fill(float.NaN);
        scores.CopyTo(_scores);
        NextPosition = ImageCells.Positions(tokens);
        (Length, RowPosition, _rewoundFrom) = (tokens.Length, -1, 0);
    }

    public void KeepRow(ReadOnlySpan<float> row, int position, float logSumExp)
    {
        _row ??= new float[vocabulary];
        row.CopyTo(_row);
        (RowPosition, RowLogSumExp) = (position, logSumExp);
    }

    /// <summary>An expert has many sequences, and few of them ever get long.</summary>
    private void Reserve(int tokens)
    {
        if (tokens <= _tokens.Length)
            return;
        Array.Resize(ref _tokens, Math.Min(capacity, 2 * tokens));
        Array.Resize(ref _scores, _tokens.Length);
    }
}
