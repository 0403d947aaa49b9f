using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Tracing;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>One expert in one session: what it does, and what is known of its cache. Only the session's own loop changes it. Pooled.</summary>
internal sealed partial class Lane
{
    private const int MostResends = 2;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50), LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>Whoever is not there is noticed by its channel within this time.</summary>
    private static readonly TimeSpan Noticed = TimeSpan.FromSeconds(10);

    private SessionText _text = null!;
    private GenerationSpan? _trace;
    private ExpertPeer? _asked;
    private Translation? _translation;
    private bool _isGivenUp, _isUnsettled, _isOutdated, _wasUnreachable;
    private int _epoch, _failures, _resends;
    private long _due, _retryAt;
    private double _prior;

    public Lane(LanePool home) => Step = new(() =>
    {
        (Peer, _text, _trace, Span, _translation) = (null!, null!, null, null, null);
        Seat.Replicas = [];
        home.Return(this);
    });

    public Step Step { get; }

    public Seat Seat { get; } = new();
    public StepRequest Request => Step.Request;
    public StepReply Reply => Step.Reply;
    public ExpertPeer Peer { get; private set; } = null!;
    public ExpertPace Pace { get; private set; } = null!;

    /// <summary>Its number at the gate.</summary>
    public int Number { get; private set; }
    /// <summary>Among lanes that stand equal, the lowest goes first.</summary>
    public int Precedence { get; set; }

    public Foresight Foresight { get; } = new();

    /// <summary>Its part in the trace, where somebody collects one.</summary>
    public ExpertSpan? Span { get; private set; }

    public Admission Admission
    {
        get => field == Admission.Listed && (_text.Count > Window || !_text.Vocabulary.IsKnownTo(Peer.Card)) ? Admission.Outgrown : field;
        private set;
    }

    public RoundPart Part { get; private set; }
    public LaneState State { get; private set; }

    /// <summary>Positions below this one are in the expert's cache and agree with the text, as far as is known.</summary>
    public int Held { get; private set; }

    /// <summary>The round its last question belongs to.</summary>
    public long Round { get; private set; }

    /// <summary>A later answer is late; from <see cref="HardLimit"/> on it is lost.</summary>
    public long Deadline { get; private set; }

    /// <summary>It begins anew whenever a prompt advances. An untrusted machine could hold a request for days that way.</summary>
    public long HardLimit { get => field + (Peer.IsUntrusted ? 0 : Step.Progress?.Ticks ?? 0); private set; }

    public string? Dropped { get; private set; }

    /// <summary>Its question was given up only because others were faster: no failure, and not again before it has answered once.</summary>
    public bool IsOvertaken { get; private set; }

    /// <summary>How it stood when the round's experts were selected.</summary>
    public double Rank { get; private set; }

    /// <summary>Its share of the mixture.</summary>
    public float Weight { get; private set; }

    /// <summary>It voted, and its new replica has not answered yet. It is waited for, so that the text is the one that it would have been.</summary>
    public bool HasMoved { get; private set; }

    public bool IsVoter => Part == RoundPart.Voter;
    public bool HasAnswered => State == LaneState.Answered;
    public bool MayAnswer => State == LaneState.Asked && !_isGivenUp;

    /// <summary>Its last step brought nothing that can be used.</summary>
    public bool HasFailed => _failures > 0;

    /// <summary>The expert itself has replied that its last step failed, for example with logits that are not finite.</summary>
    public bool FailsToCompute { get => field && HasFailed; private set; }

    /// <summary>The text's window has not slid since the last question.</summary>
    public bool KnowsWindow => _epoch == _text.Epoch;

    /// <summary>Whether the expert may hold something of this session.</summary>
    public bool WasAsked => _asked is not null;

    /// <summary>It was not there last time, and its new step does not show yet that it is: asking it is an attempt and no reason to wait.</summary>
    public bool IsDoubtful(long now) => _wasUnreachable && !_isGivenUp && Step.IsUnderWay && now - Step.StartedAt < Noticed.Ticks;

    /// <summary>When it may be asked; <see cref="long.MaxValue"/>: not as things stand.</summary>
    public long FreeAt => Admission == Admission.Listed && State is LaneState.Idle or LaneState.Dropped ? _retryAt : long.MaxValue;

    /// <summary>Tokens of the session's text that the expert's window holds: those that its own markup takes are not there.</summary>
    public int Window => Peer.Card.ContextLength - Excess;

    public int Excess => Math.Max(0, _translation?.Excess ?? 0);

    public Translation? Translation => _translation;

    /// <summary>An expert joins the session.</summary>
    /// <param name="translation">For one that reads the prompt otherwise.</param>
    public void Join(ExpertPeer peer, ExpertPace pace, int number, SessionText text, GenerationSpan? trace, Translation? translation = null)
    {
        (Peer, Pace, Number, _text, _trace, _translation) = (peer, pace, number, text, trace, translation);
        (Admission, Part, State, _asked, Dropped) = (Admission.Listed, RoundPart.None, LaneState.Idle, null, null);
        (_isGivenUp, _isUnsettled, _isOutdated, _wasUnreachable, IsOvertaken) = (false, false, false, false, false);
        (Held, Round, Rank, _prior, Weight, _epoch, _failures, _resends, _due, _retryAt, HasMoved) = (0, 0, 0, 0, 0, 0, 0, 0, 0, 0, false);
        Guesses = new(chance: 0.8, tries: 5);
        Foresight.Clear();
        Seat.Begin(peer.Replica);
    }

    /// <summary>Another replica takes over. What the old one is still asked will not be looked at.</summary>
    public void MoveTo(ExpertPeer peer, ExpertPace pace)
    {
        Seat.MoveTo(peer.Replica);
        DropQuestion();
        (Peer, Pace, Admission, _asked, HasMoved) = (peer, pace, Admission.Listed, null, IsVoter);
        (Held, _failures, _retryAt, _isUnsettled, _wasUnreachable) = (0, 0, 0, false, false);
    }

    /// <summary>Its session ends, and the same replica will get the text in a new one. That is waited for, as after a move.</summary>
    public void Suspend()
    {
        Seat.Vacate();
        DropQuestion();
        (Seat.Session, _asked, HasMoved, Held, _isUnsettled) = (SessionId.New(), null, IsVoter, 0, false);
    }

    /// <summary>The pool lists the expert, perhaps as one that has registered anew.</summary>
    public void List(ExpertPeer peer)
    {
        if (Peer != peer)
            (Peer, _retryAt, _failures, _wasUnreachable) = (peer, 0, 0, false);
        if (Admission != Admission.Retired)
            Admission = Admission.Listed;
    }

    /// <summary>The pool lists it no more, or people bar it: then it has no part any more, also in the middle of a round that has nothing but attempts to show.</summary>
    public void Unlist(bool isBarred)
    {
        if (Admission != Admission.Retired)
            Admission = isBarred ? Admission.Barred : Admission.Absent;
        if (isBarred)
            Part = RoundPart.None;
    }

    /// <summary>The text was cut, after <see cref="Settle"/>. What the expert is still asked is about tokens that are gone: its answer will not be looked at.</summary>
    /// <param name="agreed">Positions below this one name the same tokens as before.</param>
    public void Cut(int agreed)
    {
        DropQuestion();
        Foresight.Cut(_text.Appended, agreed == _text.Count ? Math.Min(Foresight.CountedTo, agreed) : _text.Count);
        (Held, _epoch, _isUnsettled) = (Math.Min(Held, agreed), _text.Epoch, false);
        Acquit(_text.Answered);
    }

    /// <summary>It made no difference from this token of the answer on.</summary>
    public void Acquit(int from) => Seat.Acquit(from);

    /// <summary>How it would stand with this score.</summary>
    public double RankWith(double score) => score + _prior;

    /// <param name="prior">What counts beside the score.</param>
    public void Rate(double score, double prior) => (_prior, Rank) = (prior, score + prior);

    public void BeginRound(long round)
    {
        if (State != LaneState.Asked)
            (State, Dropped) = (LaneState.Idle, null);
        Part = State == LaneState.Asked && Admission != Admission.Barred && round >= _due ? RoundPart.Witness : RoundPart.None;
        (_resends, Weight) = (0, 0);
    }

    public void BecomeVoter() => Part = RoundPart.Voter;

    /// <summary>It is to be asked without a vote: it is a witness from that round on, whenever its answer came, so that time decides nothing.</summary>
    public void CatchUp(long round) => _due = round;

    /// <summary>What it was asked without a vote is no question of this round: it can be asked anew, as a voter.</summary>
    public void Disregard()
    {
        Round = 0;
        if (HasAnswered)
            State = LaneState.Idle;
    }

    /// <summary>Sends <see cref="Request"/>.</summary>
    public void Ask(long round, long now, long deadline, long hardLimit)
    {
        (State, Dropped, _isGivenUp, _isUnsettled, _asked) = (LaneState.Asked, null, false, false, Peer);
        (Round, Deadline, HardLimit, _epoch) = (round, deadline, hardLimit, _text.Epoch);
        if (IsVoter)
            _due = 0;
        if (_trace is not null)
            (Span ??= _trace.Of(Peer.Id))?.OnAsked();
        Step.Send(Peer, now, _translation, hasSlid: _text.Epoch > 0);
    }

    /// <summary>A newer question shall take the place of the one under way.</summary>
    public void Overtake()
    {
        IsOvertaken = true;
        Step.Cancel();
    }

    /// <summary>Nothing is expected of the step under way any more.</summary>
    public void GiveUp()
    {
        _isGivenUp = true;
        Step.Cancel();
    }

    /// <summary>Looks at the end of the step. False: it was overtaken, which says nothing of the expert.</summary>
    public bool Take()
    {
        State = LaneState.Idle;
        Seat.OnRead();
        if (_isOutdated || (IsOvertaken && !_isGivenUp && Step.Failure is OperationCanceledException))
        {
            (IsOvertaken, _isOutdated) = (IsOvertaken && !_isOutdated, false);
            Held = Math.Min(Held, Request.Position);
            return false;
        }
        IsOvertaken = false;
        _wasUnreachable &= Step.Failure is not null;
        return true;
    }

    /// <summary>The reply is good; it is of this round if the question was.</summary>
    public void Answer(long round)
    {
        (_failures, _isUnsettled, HasMoved, Place) = (0, true, false, 0);
        State = Round == round ? LaneState.Answered : LaneState.Idle;
    }

    /// <summary>The expert holds less than was thought. True: it can be asked again from there; false: that has happened too often in this round.</summary>
    public bool Miss(int from)
    {
        Held = Math.Min(Held, from);
        return _resends++ < MostResends;
    }

    /// <summary>The step brought nothing that can be used. What the expert has is uncertain now; sending it again is harmless: a step is idempotent.</summary>
    public void Drop(string reason, long now)
    {
        (State, Dropped, HasMoved) = (LaneState.Dropped, reason, false);
        FailsToCompute = reason == DropReason.Failed && Step.Failure is null;
        Peer.Load.OnFailed(now);
        if (reason == DropReason.Unreachable)
            _wasUnreachable = _asked == Peer;
        if (reason is DropReason.ContextFull or DropReason.Image)
            Admission = Admission.Retired;
        Held = reason == DropReason.Failed ? 0 : Math.Min(Held, Request.Position);
        _retryAt = now + Math.Min(FirstPause.Ticks << Math.Min(_failures++, 10), LongestPause.Ticks);
        EnsembleMetrics.OnDropped(Peer.Id, reason);
        Span?.OnDropped(reason, _text.Count);
    }

    /// <param name="token">Of the answer, from 0, where it has a part in one.</param>
    public void Weigh(float weight, int token = int.MaxValue) => (Weight, Seat.FirstPart) = (weight, Math.Min(Seat.FirstPart, token));

    /// <summary>Counts a voter that kept the round waiting, or was left out.</summary>
    public void EndRound(long now)
    {
        var past = TimeSpan.FromTicks((HasAnswered ? Step.EndedAt : now) - Deadline);
        if (HasAnswered && past > TimeSpan.Zero)
            EnsembleMetrics.OnAwaited(Peer.Id, past);
        else if (State == LaneState.Asked && Step.IsUnderWay && past >= TimeSpan.Zero)
            EnsembleMetrics.OnDropped(Peer.Id, DropReason.Late);
        else
            return;
        Span?.OnLate(past, _text.Count);
        // Its reply may serve further rounds, which it does not hold up.
        Deadline = HasAnswered ? Step.EndedAt : Deadline;
    }

    private void DropQuestion()
    {
        if (State != LaneState.Asked)
            return;
        _isOutdated = true;
        Overtake();
    }
}
