namespace Mesh.Contracts.Steps;

/// <summary>
/// One turn of one session at one expert. Reusable: the token loop keeps one per (session, expert), <see cref="Reset"/> makes it new.
/// Semantics, idempotent by construction: the expert drops everything it holds at or after <see cref="Position"/> that differs from
/// <see cref="Tokens"/>, appends them, and answers for the last <see cref="Drafts"/> + 1 of them.
/// </summary>
public sealed class StepRequest
{
    private int[] _tokens = new int[64];
    private int _accepted;

    public SessionId Session;

    /// <summary>Grows with every request of a session; the reply repeats it.</summary>
    public uint Turn;

    /// <summary>Position of the first appended token, 0-based.</summary>
    public int Position;

    /// <summary>How many of the last appended tokens are drafts to verify; 0 to <see cref="StepLimits.Drafts"/>, less than the number of tokens.</summary>
    public int Drafts;

    /// <summary>For how many of the last appended tokens the exact log-probability is wanted; 0 to the number of tokens.</summary>
    public int Scores;

    /// <summary>
    /// How many of the next tokens the expert shall guess; 0 to <see cref="StepLimits.Drafts"/>. The first is its own draw, which costs no decode.
    /// Only a draft model or a head adds more.
    /// </summary>
    public int Continuation;

    /// <summary>
    /// How the continuation is made: 0 takes the expert's most probable tokens; above, up to <see cref="StepLimits.Temperature"/>, it draws from its distribution at
    /// this temperature by a <see cref="TokenRace"/>.
    /// </summary>
    public float DraftTemperature;

    /// <summary>
    /// The noise that the router draws with, where <see cref="DraftTemperature"/> is above 0. Who knows it foresees the draws, as far as it foresees the mixture: an
    /// expert that means ill could shape its distribution to win them. Its weight bounds that; a router that does not want it sends a temperature of 0.
    /// </summary>
    public ulong DraftKey;

    /// <summary>
    /// What the router adds to log-probabilities before it draws: at most <see cref="StepLimits.Bias"/>, and negative infinity for a token that it never draws.
    /// The expert answers with <see cref="SparseDistribution.Extra"/> and drafts accordingly. Only for one whose card says that it takes biases.
    /// </summary>
    public TokenValues Biases { get; } = new();

    /// <summary>
    /// Where it is set, it replaces the draft's temperature and key.
    /// Only for an expert whose card has a <see cref="Experts.ModelCard.MaxCredit"/>.
    /// </summary>
    public StepSampling Sampling { get; } = new();

    /// <summary>
    /// So many tokens beyond this step the expert may compute unasked, up to <see cref="StepLimits.Credit"/>. It needs <see cref="Sampling"/>,
    /// a <see cref="Continuation"/> of 1, and a channel that <see cref="Experts.IExpertChannel.Streams"/>. It goes on behind the last draft.
    /// </summary>
    public int Credit { get; set; }

    /// <summary>The runner has made this step itself, from the token that it drew. It is never on the wire.</summary>
    public bool IsAhead { get; private set; }

    /// <summary>The router may still replace the tokens from this position on.</summary>
    public int FirstUnverified => IsAhead && !Sampling.IsCertain ? _accepted : Position + TokenCount - Drafts;

    /// <summary>Every step of a session has the same owner. Only for an expert whose card says that it takes scopes.</summary>
    public CacheScope Scope { get; set; }

    /// <summary>Set for a step without tokens. Only for an expert whose card has a projector, as are <see cref="Images.ImageCells"/> among the tokens.</summary>
    public ImageStep? Image { get; set; }

    /// <summary>Set for a step without tokens. Only for a replica on an own machine whose card says that it shares states.</summary>
    public StateStep? State { get; set; }

    /// <summary>
    /// Is called on any thread while the step is read, and never after its end. It must not block or throw.
    /// Only for an expert whose card says that it reports progress.
    /// </summary>
    public Action<ProgressReport>? OnProgress { get; set; }

    public ReadOnlySpan<int> Tokens => _tokens.AsSpan(0, TokenCount);

    public int TokenCount { get; private set; }

    public void Reset(SessionId session, uint turn, int position)
    {
        (Session, Turn, Position) = (session, turn, position);
        Drafts = Scores = Continuation = TokenCount = 0;
        (DraftTemperature, DraftKey, Image, Scope) = (0f, 0, null, default);
        Biases.Clear();
        State = null;
        OnProgress = null;
        (Credit, IsAhead) = (0, false);
        Sampling.Clear();
    }

    /// <summary>Becomes the plain step that follows it, if this token is drawn.</summary>
    /// <param name="accepted">See <see cref="StepCredit.Accepted"/>.</param>
    public void GoAhead(int token, int accepted)
    {
        (Position, _tokens[0], TokenCount, _accepted) = (Position + TokenCount, token, 1, accepted);
        (Drafts, Scores, OnProgress, Sampling.Form, IsAhead) = (0, 0, null, null, true);
    }

    public void Append(int token)
    {
        if (TokenCount == _tokens.Length)
            Array.Resize(ref _tokens, _tokens.Length * 2);
        _tokens[TokenCount++] = token;
    }

    public void Append(ReadOnlySpan<int> tokens)
    {
        if (TokenCount + tokens.Length > _tokens.Length)
            Array.Resize(ref _tokens, Math.Max(_tokens.Length * 2, TokenCount + tokens.Length));
        tokens.CopyTo(_tokens.AsSpan(TokenCount));
        TokenCount += tokens.Length;
    }
}

/// <summary>Bounds of one step. What is beyond them is refused before it is looked at.</summary>
public static class StepLimits
{
    /// <summary>Most draft tokens in a request, and most tokens of continuation in a reply.</summary>
    public const int Drafts = 16;

    /// <summary>Most tokens that an expert computes ahead of its router.</summary>
    public const int Credit = 256;

    /// <summary>The same with sliding layers: they keep so many tokens before their window, to be able to take drafts back.</summary>
    public const int SlidingCredit = 3 * Drafts;

    /// <summary>Highest temperature.</summary>
    public const float Temperature = 2f;

    /// <summary>Most entries of a sparse distribution.</summary>
    public const int Entries = 256;

    /// <summary>Most biased tokens in a request.</summary>
    public const int Biases = 4096;

    /// <summary>Greatest bias.</summary>
    public const float Bias = 100f;

    /// <summary>A less probable token of <see cref="SparseDistribution.Extra"/> is given this log-probability, which no bias makes up for.</summary>
    public const float MinLogProbability = -1000f;

    /// <summary>Most tokens in one request: a whole prompt.</summary>
    public const int Tokens = 262_144;

    /// <summary>Largest vocabulary.</summary>
    public const int Vocabulary = 1 << 20;

    /// <summary>Largest encoded request, reply or batch, in bytes.</summary>
    public const int FrameBytes = 4 << 20;
}
