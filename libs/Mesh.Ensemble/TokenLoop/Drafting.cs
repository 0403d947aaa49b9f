using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Guesses the next tokens for one round: what the experts that predicted the newest token add to it, else by <see cref="PromptLookup"/>. A bad guess costs time,
/// never quality: a draft counts only where it is the very token that is drawn.
/// </summary>
/// <param name="isPaced">The generation gives way to others between two tokens, so it drafts none.</param>
internal sealed class Drafting(SessionRouting routing, SessionText text, Streaming streaming, bool isPaced)
{
    /// <summary>A lookup of so many tokens replaces an expert's own continuation, and that of a draft model.</summary>
    private const int SureLookup = 3, LongLookup = 7;

    /// <summary>A lookup ends a stream only if it promises so many right tokens: its own chance is over before the credit has run out.</summary>
    private const double MinPromise = 1;

    /// <summary>A draft model reads so many tokens in about the time of one.</summary>
    private const int FewUnread = 4;

    private readonly int[] _draft = new int[StepLimits.Drafts];
    private readonly int[] _rest = new int[StepLimits.Drafts];
    private readonly List<Lane> _agreeing = [];
    private readonly PromptLookup _lookup = new();
    private readonly RoundCosts _costs = new();
    private readonly ContinuationDepth _depth = new();
    private (int Drafts, int Accepted) _rejection;
    private int _restCount;
    private bool _wantsContinuations;

    /// <summary>The first tokens of the draft that experts foresaw, sent or not.</summary>
    private int _foreseen;

    /// <summary>The round's drafts, also where a stream kept them from being sent.</summary>
    private int _wanted;

    /// <summary>Tokens since the last continuation.</summary>
    private int _unread = text.Count;

    /// <summary>How often a round goes on behind a right draft. It ends where other experts are chosen for the next token, and the later drafts are lost.</summary>
    private double _goesOn = 1;

    public ReadOnlySpan<int> Draft => _draft.AsSpan(0, Count);

    public int Count { get; private set; }

    public bool IsOn => !isPaced && routing.Options.Speculation > 0;

    /// <summary>The draft comes from experts, so it tells the others what these think. One by lookup tells nothing that the text does not.</summary>
    public bool IsOfExperts { get; private set; }

    /// <summary>Drafts that are the continuation of one expert alone, which has their distributions already.</summary>
    private int Computed => _depth.IsOwn ? _foreseen : 0;

    /// <summary>How many tokens of continuation an expert shall add.</summary>
    public int ContinuationOf(Lane lane) => !_wantsContinuations || lane.Peer.Card is { IsSplit: true, DraftCost: 0 } ? 0
        : _depth.Of(lane, _costs, Math.Min(routing.Options.Speculation, StepLimits.Drafts - 1));

    /// <summary>What the expert computed for the lane's reply.</summary>
    public StepShape WorkOf(Lane lane)
    {
        var (request, reply) = (lane.Request, lane.Reply);
        var computed = request.Position > 0 ? Math.Min(Computed, request.Drafts) : 0;
        // Cached tokens would make the expert look far faster than it is.
        var cached = Math.Clamp(reply.Cached, 0, request.TokenCount - request.Drafts - 1);
        return new(request.TokenCount - computed - cached, request.Drafts - computed, reply.ContinuationCount)
        {
            Rejection = _rejection,
            WasAhead = reply.WasAhead,
            BeginsStream = request.Credit > 0 && !reply.WasAhead,
            CatchesUp = lane.Peer.Card.DraftCost > 0 && request.Continuation > 1 && (_unread > FewUnread || reply.ContinuationCount <= 1),
        };
    }

    /// <param name="voters">Of the round that begins.</param>
    /// <param name="continuable">Whether the last round's drafts were all accepted, so that continuations behind them begin at the newest token.</param>
    /// <param name="room">Most draft tokens that this round can use.</param>
    public void Guess(List<Lane> lanes, List<Lane> voters, bool continuable, int room)
    {
        var (isPossible, hasUntrusted) = (IsOn, false);
        foreach (var lane in voters)
        {
            isPossible &= lane.Peer.Card is { IsRecurrent: false } or { RollsBack: true };
            hasUntrusted |= !lane.Peer.Standing.IsOwn;
        }
        streaming.Begin(lanes);
        if (isPossible)
            _costs.Measure(voters, streaming.Lane, streaming.IsAhead);
        _depth.Begin(lanes);
        var isPlain = WantsPlainStep(voters);
        // An untrusted expert that has seen the others' draft counts for less, and that would change the text.
        _wantsContinuations = isPossible && (!hasUntrusted || lanes.Count == 1 || routing.Options.OverSelection > 0);
        // A stream saves the same round trips as an expert's own continuation, and more.
        _wantsContinuations &= streaming.Lane is null || !_depth.IsOwn;

        Count = 0;
        var limit = isPossible ? Math.Min(routing.Options.Speculation, room) : 0;
        _foreseen = limit > 0 && _wantsContinuations && FromContinuation(lanes, continuable, limit) ? Count : 0;
        // A probe need not be sent: the next token shows whether it was right.
        Count = _depth.IsOwn ? Count : isPlain ? 0 : _depth.WorthSending(_costs, Count);
        IsOfExperts = Count > 0;
        _wantsContinuations &= !isPlain;
        if (limit > 0 && !isPlain && (!IsOfExperts || lanes.Count == 1))
            Look(limit, isAlone: lanes.Count == 1);
        (_restCount, _wanted) = (0, Count);
        var wantsDrafts = Count > 0 && (IsOfExperts || !streaming.IsAhead || _lookup.Promise >= MinPromise);
        if (streaming.Lane is { } lone && !streaming.Choose(wantsDrafts || ContinuationOf(lone) > 1, mayDraft: isPossible))
            (Count, IsOfExperts, _wantsContinuations) = (0, false, false);
    }

    /// <summary>The round has ended with so many tokens, of which so many were drafts.</summary>
    public void OnVerified(List<Lane> lanes, int drawn, int accepted)
    {
        _lookup.Learn(text.Tokens[^drawn..]);
        // A stream shows only whether the first draft was right.
        var (right, tried) = Count < _wanted ? (_draft[0] == text.Last ? 1 : 0, 1) : (accepted, Count);
        streaming.OnVerified(saved: right - _costs.Of(tried));
        var isRejected = accepted < Math.Min(drawn, Count);
        for (var i = 0; i < accepted; i++)
            _goesOn += 0.2 * ((i + 1 < drawn ? 1 : 0) - _goesOn);
        // Without drafts nothing shows that the choice has become steady, so they are tried again in time.
        _goesOn += 0.01 * (1 - _goesOn);
        _depth.Learn(_draft.AsSpan(0, _foreseen), text.Tokens[^drawn..]);
        (_rejection, _unread) = (accepted < Count ? (Count, accepted) : default, _unread + drawn);
        foreach (var lane in lanes)
        {
            if (lane is not { IsVoter: true, HasAnswered: true })
                continue;
            lane.Pace.Costs.OnRound(drawn);
            _depth.OnAnswered(lane);
            _unread = lane.Reply.ContinuationCount > 1 ? 0 : _unread;
        }
        if (isRejected)
            _draft.AsSpan(accepted + 1, _restCount = Count - accepted - 1).CopyTo(_rest);
    }

    /// <summary>
    /// An expert's own continuation only saves round trips, while a lookup saves decodes. So where the lookup is promising, it takes over.
    /// </summary>
    private void Look(int limit, bool isAlone)
    {
        var found = _lookup.Guess(text.Tokens, _rest.AsSpan(0, _restCount), limit, _costs, _goesOn);
        if (_depth.IsOwn && (found.Length >= SureLookup || found.Length > Count))
            _wantsContinuations = false;
        if (found.Length <= Count || !found.StartsWith(Draft))
            return;
        // A continuation that is not sent and differs teaches nothing, because its tokens are overwritten.
        if (found.CommonPrefixLength(_draft) < Math.Min(_foreseen, found.Length))
            _foreseen = Count;
        _wantsContinuations &= !isAlone || found.Length < LongLookup;
        found.CopyTo(_draft);
        (Count, IsOfExperts) = (found.Length, false);
    }

    /// <summary>Where the network takes most of a round, the exact costs matter less than the round that it takes to measure them.</summary>
    private bool WantsPlainStep(List<Lane> voters)
    {
        foreach (var lane in voters)
            if (lane.Pace.Costs.WantsPlainStep && _costs.DecodeShare(lane) > 0.5)
                return true;
        return false;
    }

    /// <summary>Token by token what most of the weight foresees, among the experts that have foreseen everything before it.</summary>
    private bool FromContinuation(List<Lane> lanes, bool continuable, int limit)
    {
        _agreeing.Clear();
        var any = false;
        foreach (var lane in lanes)
        {
            // A draft model goes on from the first draft that its expert rejects.
            var hasDraftModel = lane.Peer.Card.DraftCost > 0;
            if (!lane.HasAnswered || lane.Reply.ContinuationCount <= 1 || !(continuable || hasDraftModel))
                continue;
            any |= !hasDraftModel;
            if (lane.Reply.Continuation[0] == text.Last)
                _agreeing.Add(lane);
        }
        if (any)
            _depth.Acceptance.Learn(_agreeing.Count > 0);
        while (Count < limit && Favourite(Count + 1) is >= 0 and var token && token < text.Vocabulary.Size)
        {
            text.Vocabulary.Use(token);
            for (var i = _agreeing.Count - 1; i >= 0; i--)
                if (_agreeing[i].Reply.Continuation[Count + 1] != token)
                    _agreeing.RemoveAt(i);
            _draft[Count++] = token;
        }
        return Count > 0;
    }

    /// <summary>Those whose continuation has ended before this place agree with nothing any more.</summary>
    private int Favourite(int place)
    {
        for (var i = _agreeing.Count - 1; i >= 0; i--)
            if (_agreeing[i].Reply.ContinuationCount <= place)
                _agreeing.RemoveAt(i);
        var (best, bestWeight) = (-1, -1f);
        foreach (var lane in _agreeing)
        {
            var weight = 0f;
            foreach (var other in _agreeing)
                if (other.Reply.Continuation[place] == lane.Reply.Continuation[place])
                    weight += other.Weight;
            if (weight > bestWeight)
                (best, bestWeight) = (lane.Reply.Continuation[place], weight);
        }
        return best;
    }
}
