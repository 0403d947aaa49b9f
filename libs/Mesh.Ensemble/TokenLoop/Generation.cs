using System.Runtime.CompilerServices;
using Mesh.Contracts.Images;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Tracing;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>One completion under way, round by round: each yields one token, or several when drafts were accepted. Only cancellation comes from elsewhere.</summary>
internal sealed partial class Generation : IDisposable
{
    /// <summary>Whoever is asked beside the voters has so many rounds before its answer counts, and is awaited if it may matter.</summary>
    private const int CatchUpRounds = 4;

    private readonly EnsembleTokenLoop _loop;
    private readonly GenerationRequest _request;
    private readonly CancellationToken _cancellationToken;
    private readonly CancellationTokenRegistration _registration;
    private readonly Signal _signal = new();
    private readonly ITimer _timer;
    private readonly GenerationSpan? _span;
    private readonly SessionRouting _routing;
    private readonly SessionText _text;
    private readonly Roster _roster;
    private readonly Round _round;
    private readonly Selection _selection;
    private readonly Drafting _drafting;
    private readonly TokenChoice _choice;
    private readonly Asking _asking;
    private readonly Collecting _collecting;
    private readonly Outbox _outbox;
    private readonly RollBack _rollBack;
    private long? _noneSince;
    private string? _fault;
    private bool _isAsked;

    public Generation(EnsembleTokenLoop loop, GenerationRequest request, CancellationToken cancellationToken)
    {
        (_loop, _request, _cancellationToken, _routing, _text) = (loop, request, cancellationToken, new(loop, request), new(request.Prompt.Span, request.Vocabulary));
        _span = GenerationSpan.Start(request.Prompt.Length, _routing.Options);
        _roster = new(loop, request, _routing, _text, _span, _signal);
        _round = new(_routing);
        var evidence = new Evidence(_routing, _text, request.Observer);
        _selection = new(_routing, _text);
        _choice = new(loop.Lanes, request, _routing, _text, evidence, loop.NextSeed());
        var sampling = new SharedSampling(request, _routing, _text, _choice);
        var streaming = new Streaming(_routing, _text, sampling, isPaced: request.Pace is not null);
        _drafting = new(request, _routing, _text, streaming);
        _asking = new(_routing, _roster, _round, _text, evidence, _drafting, _choice, sampling, streaming,
            request.MaxTokens, request.Images.Count, request.Scope);
        _collecting = new(_routing, _roster, _round, evidence, new(_routing, _round, evidence), _selection, _asking, _signal, loop.Logger);
        _asking.ShowsProgress = request.OnProgress is not null;
        _outbox = new(request.Hold);
        _rollBack = new(loop, request, _routing, _text, _roster, evidence, _choice, _drafting, _outbox);
        _timer = loop.Time.CreateTimer(static signal => ((Signal)signal!).Set(), _signal, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _registration = cancellationToken.UnsafeRegister(static generation => ((Generation)generation!)._roster.Close(), this);
    }

    /// <summary>The last round's tokens.</summary>
    private List<TokenEvent> Events { get; } = [];

    private long Now => _loop.Time.GetElapsedTime(0).Ticks;

    /// <summary>Waits for a first expert and refuses a prompt that cannot work, before anybody is asked.</summary>
    private async ValueTask PrepareAsync()
    {
        var since = Now;
        while (true)
        {
            _cancellationToken.ThrowIfCancellationRequested();
            _routing.Follow(_text, _roster.Lanes);
            await _roster.States.LocateAsync(_cancellationToken);
            _roster.Follow();
            if (_roster.Lanes.Count > 0)
                break;
            _roster.Watch();
            var end = since + _routing.Options.NoExpertGrace.Ticks;
            if (Now >= end && !WaitsForLoading(since))
                throw NoExpert();
            Wake(Math.Min(Now < end ? end : long.MaxValue, Now + RoutingInterval.Ticks));
            await _signal.WaitAsync();
        }
        var size = Math.Min(_roster.VocabularySize, _roster.Lanes.Max(static lane => lane.Peer.Card.VocabularySize));
        if (ImageCells.IndexOfUnknown(_request.Prompt.Span, size) is >= 0 and var index)
            throw new ArgumentException($"Token {_request.Prompt.Span[index]} of the prompt is outside the vocabulary of {size}.");
        _text.Window = _roster.Window();
        foreach (var token in _request.Written.Span)
        {
            _text.Fit(_routing.Options.SlideAnchor);
            _choice.Add(token.Token, token.LogProbability);
        }
        if (!_text.Fit(_routing.Options.SlideAnchor))
            throw new ContextLengthException(_text.Count, _text.Window);
    }

    /// <summary>One round after the other.</summary>
    public static async IAsyncEnumerable<TokenEvent> RunAsync(EnsembleTokenLoop loop, GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var round = new Generation(loop, request, cancellationToken);
        await round.PrepareAsync();
        while (!round._outbox.IsOver)
        {
            using (request.Pace is { } pace ? await pace.EnterAsync(round.Events.Count > 0 ? round.Events.Count : request.Prompt.Length, cancellationToken) : null)
            {
                if (!round._isAsked)
                    round.Begin();
                await (round._round.Number == 1 && request.OnProgress is { } tell ? round.CollectPromptAsync(tell) : round.CollectAsync());
                round.Choose();
            }
            var pauses = !round._outbox.IsEnding && request.Pause?.IsDue() == true;
            // The next question is on its way before the tokens are handed out: a slow reader makes no expert wait. One round ahead, never more, and none
            // where a pace says when a round may begin.
            if (request.Pace is null && !pauses && !round._outbox.IsEnding)
                round.Begin();
            while (round.HandOut(out var token))
                yield return token;
            if (pauses)
                await round.PauseAsync();
        }
    }

    /// <summary>The next event for the reader. However long that took for the last one: nothing leaves that an expert brought about which was disowned meanwhile.</summary>
    private bool HandOut(out TokenEvent next)
    {
        // After a halt, no token leaves that was accepted as a draft before it.
        if (!_outbox.IsOver)
            _cancellationToken.ThrowIfCancellationRequested();
        if (!_outbox.IsOver && _rollBack.Follow())
            _isAsked = false;
        return _outbox.TryTake(out next);
    }

    private void Begin()
    {
        _isAsked = true;
        Follow();
        Select();
        Ask();
    }

    public void Dispose()
    {
        _registration.Dispose();
        _timer.Dispose();
        if (_request.Observer is { } observer)
            foreach (var lane in _roster.Lanes)
                if (lane.Foresight is { Count: > 0 } foresight)
                    observer.OnExpert(lane.Peer.Id, foresight.Sum, foresight.Count);
        _span?.End(_outbox.IsEnding ? Events[^1].Finish.ToString() : null, _fault);
        _rollBack.End();
        _roster.Dispose();
        _choice.Dispose();
    }

    /// <summary>Takes over what people and the pool say now, and makes room for the next tokens.</summary>
    private void Follow()
    {
        _rollBack.Follow();
        _round.Begin(Now);
        _noneSince = null;
        _text.Fit(_routing.Options.SlideAnchor);
        _routing.Follow(_text, _roster.Lanes);
        _roster.Follow();
        _roster.Mend(_round.BegunAt, isMidRound: false);
    }

    /// <summary>Who is asked, and which drafts are verified.</summary>
    private void Select()
    {
        var lanes = _roster.Lanes;
        foreach (var lane in lanes)
            lane.Settle();
        _selection.Select(lanes, isFirst: _round.Number == 1);
        var room = _round.Number == 1 && _request.Prediction.IsEmpty ? 0 : _asking.DraftRoom();
        _drafting.Guess(lanes, _selection.Voters, room, _selection.IsCatchingUp(lanes));
        foreach (var lane in lanes)
            lane.BeginRound(_round.Number);
    }

    private void Ask()
    {
        var now = _round.BegunAt;
        foreach (var lane in _selection.Voters)
        {
            lane.BecomeVoter();
            if (lane.FreeAt <= now)
                _asking.Vote(lane, now, extends: true);
        }
        foreach (var lane in _selection.Others)
            if (lane.MayAnswer && _selection.IsNear(lane))
                AskAgain(lane, now);
            else if (lane.FreeAt <= now)
            {
                lane.CatchUp(_round.Number + CatchUpRounds);
                _asking.Ask(lane, now, extends: false);
            }
    }

    /// <summary>
    /// A voter that has not answered the last question yet votes on this one too. If it was only slower than the first K, the new question overtakes the
    /// old one, where that saves a long way to and fro; if it was late, the old one is waited for, or a slow expert would be buried in questions.
    /// </summary>
    private void AskAgain(Lane lane, long now)
    {
        lane.BecomeVoter();
        if (_routing.Options.OverSelection == 0 || lane.IsOvertaken || now >= lane.Deadline || lane.Pace.Parts is var (way, decode) && way < decode)
            return;
        lane.Overtake();
        _collecting.Take(lane, now);
    }

    /// <summary>Mixes the answers, draws, and tells those who watch.</summary>
    private void Choose()
    {
        if (_round.Number == 1)
            _request.OnCached?.Invoke(Cached());
        Events.Clear();
        var now = Now;
        var elapsed = _roster.Lanes is [{ HasAnswered: true, Reply.WasAhead: true } lone] ? lone.Step.Elapsed : new(now - _round.BegunAt);
        _choice.Run(_roster, _selection, _drafting, Events, elapsed);
        _isAsked = false;
        foreach (var token in Events)
            _outbox.Add(token);
        if (_span?.OnRound(Events.Count) is true)
            _span.AddTokenEvent(_text.Count, Events.Count, Events[^1].LogProbability, elapsed, _roster.Lanes.Where(l => l.Weight > 0).Select(l => (l.Peer.Id, l.Weight)));
        _request.Observer?.OnRound(elapsed, Events.Count);
        foreach (var lane in _roster.Lanes)
        {
            if (!lane.WasAsked)
                lane.Seat.Vacate();
            if (!lane.IsVoter)
                continue;
            lane.EndRound(now);
            lane.Peer.Load.AddTokens(lane.HasAnswered ? Events.Count : 0);
            _request.Observer?.OnWeight(lane.Peer, lane.Weight, Events.Count);
            _request.Observer?.OnVote(lane.Peer.Id, lane.Weight, lane.HasAnswered ? lane.Step.Elapsed : null, Events.Count);
        }
    }

    /// <summary>The last token is always computed, whatever an expert says.</summary>
    private int Cached()
    {
        var least = _text.Count - 1;
        foreach (var lane in _roster.Lanes)
            if (lane.HasAnswered)
                least = Math.Min(least, lane.Reply.Cached);
        return least;
    }
}
