using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Guesses the next tokens for the voters to verify: what draft models add to the newest token, else by <see cref="TextDrafts"/>, else
/// <see cref="LeadDrafts"/>. A bad guess costs time, never quality: a draft counts only where it is the very token that is drawn.
/// The first two are a run that holds until a draft is wrong or all are used. Whoever is asked meanwhile gets the rest, so that all end together.
/// </summary>
internal sealed class Drafting(GenerationRequest request, SessionRouting routing, SessionText text, Streaming streaming)
{
    /// <summary>A lookup of so many tokens replaces a draft model's continuation.</summary>
    private const int LongLookup = 7;

    /// <summary>A lookup ends a stream only if it promises so many right tokens: its own chance is over before the credit has run out.</summary>
    private const double MinPromise = 1;

    /// <summary>A draft model reads so many tokens in about the time of one.</summary>
    private const int FewUnread = 4;

    private readonly int[] _draft = new int[StepLimits.Drafts];
    private readonly int[] _rest = new int[StepLimits.Drafts];
    private readonly List<Lane> _agreeing = [];
    private readonly TextDrafts _lookup = new(request, text);
    private readonly RoundCosts _costs = new();
    private readonly ContinuationDepth _depth = new();
    private readonly LeadDrafts _lead = new(streaming);
    private int _restCount;
    private bool _wantsContinuations, _isAlone;

    /// <summary>Of the run: its drafts, the tokens that were drawn since it began, and those of them that took another step.</summary>
    private int _count, _drawn, _breaks;

    /// <summary>The run comes from experts, so it tells the others what these think. One by lookup tells nothing that the text does not.</summary>
    private bool _isOfExperts;

    /// <summary>The first tokens of the draft that experts foresaw, sent or not.</summary>
    private int _foreseen;

    /// <summary>The run's drafts, also where a stream kept them from being sent.</summary>
    private int _wanted;

    /// <summary>Tokens since the last continuation.</summary>
    private int _unread = text.Count;

    /// <summary>How often a right draft saves a round. It does not where other experts are chosen for the next token.</summary>
    private double _goesOn = 1;

    /// <summary>A generation with a pace gives way to others between two tokens, so it drafts none.</summary>
    public bool IsOn => request.Pace is null && routing.Options.Speculation > 0;

    private ReadOnlySpan<int> Draft => _draft.AsSpan(0, _count);

    /// <summary>What the expert computed for the lane's reply.</summary>
    public StepShape WorkOf(Lane lane)
    {
        var (step, reply) = (lane.Request, lane.Reply);
        // Cached tokens would make the expert look far faster than it is.
        var cached = Math.Clamp(reply.Cached, 0, step.TokenCount - step.Drafts - 1);
        return new(step.TokenCount - cached, step.Drafts, reply.ContinuationCount)
        {
            Rejection = lane.Rejection,
            WasAhead = reply.WasAhead,
            BeginsStream = step is { Credit: > 0, Sampling.IsCertain: true } && !reply.WasAhead,
            CatchesUp = step.Continuation > 1 && (_unread > FewUnread || reply.ContinuationCount <= 1),
        };
    }

    /// <param name="voters">Of the round that begins.</param>
    /// <param name="room">Most draft tokens that this round can use.</param>
    /// <param name="isCatchingUp">See <see cref="Selection.IsCatchingUp"/>.</param>
    public void Guess(List<Lane> lanes, List<Lane> voters, int room, bool isCatchingUp)
    {
        _isAlone = lanes.Count == 1;
        streaming.Begin(lanes, voters);
        // Where voters are too near to stream, drafts would take the cores from the expert that catches up, which is then awaited.
        if (_drawn == 0)
            BeginRun(lanes, voters, isCatchingUp && streaming.TokenTime >= 1 ? 0 : room);
        else if (voters.Exists(static lane => !lane.HasNext && !lane.IsAhead))
            _breaks++;
        if (IsOn && _count == 0)
            _lead.Find(voters);
        else
            _lead.Clear();
    }

    /// <summary>Appends a voter's drafts to its step, and says how many its draft model shall guess.</summary>
    /// <param name="room">Tokens that its text may still get after the next one.</param>
    public void Add(Lane lane, int room)
    {
        // An untrusted expert that has seen what the others think could pass it off as its own foresight.
        var drafts = !lane.TakesBack || (lane.Peer.IsUntrusted && _lookup.IsPrivate)
            || (!_isAlone && !lane.Peer.Standing.IsOwn && (_isOfExperts || _count == 0)) ? []
            : _count > 0 ? Draft[_drawn..] : _lead.For(lane);
        var step = lane.Request;
        step.Drafts = Math.Clamp(Math.Min(room, routing.Options.Speculation), 0, drafts.Length);
        step.Append(drafts[..step.Drafts]);
        step.Continuation = Math.Min(ContinuationOf(lane), room - step.Drafts) is > 1 and var tokens ? tokens : 0;
    }

    /// <summary>The newest token was drawn.</summary>
    /// <param name="isLast">It ends the answer.</param>
    public void OnDrawn(List<Lane> lanes, bool isLast)
    {
        streaming.OnDrawn(lanes);
        foreach (var lane in lanes)
            if (lane is { IsVoter: true, HasAnswered: true })
                lane.Pace.Costs.OnToken(savedRound: lane.Place > 0);
        var isRight = _drawn < _count && _draft[_drawn] == text.Last;
        _drawn++;
        if (!isRight || isLast)
            EndRun(lanes, accepted: isRight ? _drawn : _drawn - 1);
    }

    /// <summary>The text was cut.</summary>
    public void OnCut() => (_count, _drawn) = (0, 0);

    /// <summary>How many tokens of continuation an expert shall add.</summary>
    private int ContinuationOf(Lane lane) => _wantsContinuations && lane.Peer.Card.DraftCost > 0
        ? _depth.Of(lane, _costs, Math.Min(routing.Options.Speculation, StepLimits.Drafts - 1))
        : 0;

    private void BeginRun(List<Lane> lanes, List<Lane> voters, int room)
    {
        var isPossible = IsOn && voters.TrueForAll(static lane => lane.TakesBack);
        if (isPossible)
            _costs.Measure(voters, streaming.TokenTime, streaming.IsAhead);
        _depth.Begin(lanes);
        var isPlain = WantsPlainStep(voters);
        // An untrusted voter is asked for every token anyway.
        _wantsContinuations = isPossible
            && (_isAlone || routing.Options.OverSelection > 0 || voters.TrueForAll(static lane => lane.Peer.Standing.IsOwn));

        (_count, _breaks) = (0, 0);
        var limit = isPossible ? Math.Min(routing.Options.Speculation, room) : 0;
        _foreseen = limit > 0 && _wantsContinuations && FromContinuation(lanes, limit) ? _count : 0;
        // A probe need not be sent: the next token shows whether it was right.
        _count = isPlain ? 0 : _depth.WorthSending(_costs, _count);
        _isOfExperts = _count > 0;
        _wantsContinuations &= !isPlain;
        if (limit > 0 && !isPlain && (!_isOfExperts || _isAlone))
            Look(limit, isTrusted: !voters.Exists(static lane => lane.Peer.IsUntrusted));
        (_restCount, _wanted) = (0, _count);
        var wantsDrafts = _count > 0 && (_isOfExperts || !streaming.IsAhead || _lookup.Promise >= MinPromise);
        foreach (var lane in voters)
            wantsDrafts |= ContinuationOf(lane) > 1;
        streaming.Choose(wantsDrafts || (isPossible && _lookup.AwaitsPrediction), mayDraft: isPossible);
        if (streaming.IsAhead)
            (_count, _isOfExperts, _wantsContinuations) = (0, false, false);
    }

    private void EndRun(List<Lane> lanes, int accepted)
    {
        var drawn = text.Tokens[^_drawn..];
        _lookup.Learn(drawn, Draft);
        // A stream shows only whether the first draft was right.
        var (right, tried) = _count < _wanted ? (_draft[0] == text.Last ? 1 : 0, 1) : (accepted, _count);
        streaming.OnVerified(saved: right - _costs.Of(tried));
        for (var i = 0; i < accepted; i++)
            _goesOn += 0.2 * ((i < accepted - _breaks ? 1 : 0) - _goesOn);
        // Without drafts nothing shows that the choice has become steady, so they are tried again in time.
        _goesOn += 0.01 * (1 - _goesOn);
        _depth.Learn(_draft.AsSpan(0, _foreseen), drawn);
        _unread += _drawn;
        foreach (var lane in lanes)
        {
            if (lane is not { IsVoter: true, HasAnswered: true })
                continue;
            _depth.OnAnswered(lane);
            _unread = lane.Reply.ContinuationCount > 1 ? 0 : _unread;
        }
        if (accepted < Math.Min(_drawn, _count))
            _draft.AsSpan(accepted + 1, _restCount = _count - accepted - 1).CopyTo(_rest);
        if (_count > 0)
            EnsembleMetrics.OnDrafts(accepted, _count - accepted);
        request.OnDrafts?.Invoke(_count, accepted);
        (_count, _drawn) = (0, 0);
    }

    /// <summary>A lookup costs no draft model's time. So where it goes further than the continuation, it takes over.</summary>
    private void Look(int limit, bool isTrusted)
    {
        var found = _lookup.Guess(_rest.AsSpan(0, _restCount), limit, _costs, _goesOn, isTrusted);
        if (found.Length <= _count || !found.StartsWith(Draft))
            return;
        // A continuation that is not sent and differs teaches nothing, because its tokens are overwritten.
        if (found.CommonPrefixLength(_draft) < Math.Min(_foreseen, found.Length))
            _foreseen = _count;
        _wantsContinuations &= !_isAlone || found.Length < LongLookup;
        found.CopyTo(_draft);
        (_count, _isOfExperts) = (found.Length, false);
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
    private bool FromContinuation(List<Lane> lanes, int limit)
    {
        _agreeing.Clear();
        // A draft model goes on from the first draft that its expert rejects.
        foreach (var lane in lanes)
            if (lane is { HasAnswered: true, Reply.Continuation: [var first, _, ..] } && first == text.Last)
                _agreeing.Add(lane);
        while (_count < limit && Favourite(_count + 1) is >= 0 and var token && token < text.Vocabulary.Size)
        {
            text.Vocabulary.Use(token);
            for (var i = _agreeing.Count - 1; i >= 0; i--)
                if (_agreeing[i].Reply.Continuation[_count + 1] != token)
                    _agreeing.RemoveAt(i);
            _draft[_count++] = token;
        }
        return _count > 0;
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
