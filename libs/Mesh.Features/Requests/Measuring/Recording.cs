using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Requests.Storage;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Metering;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Requests.Measuring;

/// <summary>One request, from its arrival to its record. Safe for concurrent use.</summary>
/// <param name="blank">Has its caller and its <c>x-request-id</c>.</param>
/// <param name="showsId">The answers of its API have an id.</param>
public sealed class Recording(
    RequestRecord blank, bool showsId, Action<StoredRequest> keep, ExpertDirectory experts, Residency residency, PromptHistory history,
    TimeProvider time) : IRequestMeter, IAnswerObserver
{
    private const int MaxReasons = 8;

    private readonly Lock _gate = new();
    private readonly ReplicaNotes _replicas = new(experts, residency);
    private readonly Dictionary<CompletionChoice, ChoiceTally> _choices = [];
    private RequestRecord _record = blank;
    private PhaseClock? _clock;
    private Completion? _completion;
    private Ending _ending;
    private DateTimeOffset _started;
    private string? _name;
    private long _arrived;
    private TimeSpan _atHome;
    private bool _hasEnded;

    /// <summary>Null unless it asks for text.</summary>
    public RequestKind? Kind { get; init; }

    /// <summary>False for the mesh's own questions, which no admin sees running.</summary>
    public bool IsListed { get; init; }

    public string User { get; } = blank.Owner!;

    /// <summary>Set where a machine's door has asked the home first, and lost it.</summary>
    public HomeAttempt? Home { get; init; }

    public void Begin(string model, TimeSpan? keepAlive)
    {
        lock (_gate)
        {
            if (_clock is not null)
                return;
            (_clock, _arrived, _atHome) = (new(time), time.GetTimestamp(), Home?.Elapsed ?? default);
            var seconds = keepAlive < TimeSpan.Zero ? -1 : keepAlive?.TotalSeconds;
            _record = _record with { At = time.GetUtcNow(), Model = model, KeepAliveSeconds = seconds };
            _name = ListedName();
        }
    }

    public void Count(RequestPhase phase, int change)
    {
        lock (_gate)
            _clock?.Count(phase, change);
    }

    public void OnPrompt(int tokens, int? maxTokens)
    {
        lock (_gate)
            _record = _record with { PromptTokens = tokens, MaxTokens = maxTokens };
    }

    public void OnNeeded(ExpertId replica, LoadCause? load)
    {
        lock (_gate)
            _replicas.OnNeeded(replica, load);
    }

    public void OnAsked(ExpertPeer replica)
    {
        lock (_gate)
            _replicas.OnAsked(replica);
    }

    public void OnRead(ExpertPeer replica) => OnAsked(replica);

    public void OnReleasing()
    {
        lock (_gate)
            _replicas.Refresh();
    }

    public void OnStart(Completion completion) => (_completion, _started) = (completion, time.GetUtcNow());

    public IChoiceObserver Observe(Completion completion, CompletionChoice choice)
    {
        lock (_gate)
            return _choices[choice] = new(() => choice.PartFamily ?? completion.Family, () => choice.Parts.Count, time);
    }

    /// <summary>A stream of llama-server has no event behind its last token, and its client may ask for the record at once.</summary>
    public void OnGrown(AnswerEvent.Grown grown)
    {
        if (!showsId && grown.Choice.Finish != FinishReason.None && _completion is { Choices: [var only] } && only == grown.Choice)
            End(null, hasLeft: false);
    }

    public void OnEnd(Completion completion, Ending ending, TimeSpan held) => (_completion, _ending) = (completion, ending);

    /// <summary>Null before it has named a known model, and once it has ended.</summary>
    public RunningRequest? DescribeRunning()
    {
        lock (_gate)
            return _hasEnded || _clock is null || (_name ??= ListedName()) is not { } name ? null : new(_record.Id, _record.At, name, StateOf(_clock))
            {
                AnswerId = showsId ? _completion?.Id : null,
                Key = _record.Key,
                User = User,
                Door = _record.Door,
                Background = _record.Background || Kind == RequestKind.Background,
                Seconds = Math.Round(time.GetElapsedTime(_arrived).TotalSeconds, 3),
                PromptTokens = _record.PromptTokens,
                CompletionTokens = _choices.Keys.Sum(choice => choice.TokenCount),
            };
    }

    /// <summary>It will leave no record, however late it ends.</summary>
    public void Discard()
    {
        lock (_gate)
            _hasEnded = true;
    }

    /// <summary>Makes the record, once. A request that has named no known model leaves none.</summary>
    /// <param name="error">What the client is told.</param>
    /// <param name="hasLeft">The client is gone.</param>
    public void End(ApiException? error, bool hasLeft)
    {
        lock (_gate)
        {
            if (_hasEnded || _clock is null || (_name ??= ListedName()) is not { } name)
                return;
            _hasEnded = true;
            var (load, queue, budget, read, write, tools) = _clock.ReadSeconds(_replicas.WasCold);
            var counts = _completion is not null && Kind == RequestKind.User
                ? ChoiceTally.Sum([.. _choices.Values], _started, time.GetUtcNow()) with { Ending = _ending }
                : null;
            // A server may send several tokens in one piece.
            foreach (var (choice, tally) in _choices)
                if (choice.Parts.Count == 0 && tally.Replicas.Count == 1 && tally.Replicas.First() is { Key.Card.IsOnServer: true } server)
                    server.Value.Asked = choice.TokenCount;
            var outcome = OutcomeOf(error, hasLeft);
            if (error?.Code == ApiErrors.NoneReady && _completion is null)
                _replicas.OnNoneFound(error is NotReadyException { Expert: { } missing } ? [experts.ExpertOf(missing)] : Members());
            keep(new(_record.Owner!, WithAbsences(WithAnswer(error) with
            {
                Model = name,
                Background = _record.Background || Kind == RequestKind.Background,
                Outcome = outcome,
                Error = error?.Code ?? error?.Type,
                LoadSeconds = load,
                QueueSeconds = queue,
                BudgetSeconds = budget,
                ReadSeconds = read,
                WriteSeconds = write,
                ToolSeconds = tools,
                Replicas = _replicas.Describe(_choices.Values),
            }), counts));
        }
    }

    private IReadOnlyList<ExpertId> Members() => experts.Named(_record.Model) is not { } target ? []
        : target.Expert is { } expert ? [expert.Id] : target.Ensemble is { } ensemble ? ensemble.Experts ?? [] : experts.Experts;

    private RequestRecord WithAbsences(RequestRecord record)
    {
        // After an answer, a stream also ends because its model is unloaded.
        foreach (var (choice, tally) in _choices)
            tally.Absences.End(
                peer => _replicas.IsAway(peer) || (record.Error == ApiErrors.NoneReady && AbsenceWatch.IsCut(peer)),
                wasWaiting: record.Outcome is not (RequestOutcome.Finished or RequestOutcome.Length) && choice.Finish == FinishReason.None);
        var gaps = _choices.Values.Select(tally => tally.Absences.Gaps).ToList();
        record = record.WithAbsences(gaps, _replicas.Missed(gaps.SelectMany(all => all), _arrived, time), _replicas);
        return Home is null ? record : record.After(Home, _atHome, _completion?.Request.Begun?.Tokens.Sum(all => all.Count()) ?? 0, record.Key ?? "");
    }

    private static RequestState StateOf(PhaseClock clock) => clock.Current switch
    {
        RequestPhase.Load => RequestState.Loading,
        RequestPhase.Queue or RequestPhase.Budget => RequestState.Waiting,
        RequestPhase.Prepare when !clock.HasRead => RequestState.Waiting,
        RequestPhase.Client or RequestPhase.QueueAgain => RequestState.Paused,
        _ => RequestState.Running,
    };

    private string? ListedName() => experts.Named(_record.Model) is not { } target ? null
        : target.Expert is { } expert ? experts.NameOf(expert.Id) : target.Ensemble?.Name ?? ModelDirectory.Mixture;

    private RequestRecord WithAnswer(ApiException? error) => _completion is not { } answer
        ? _record with { PromptTokens = error?.Overflow?.Tokens ?? _record.PromptTokens }
        : _record with
        {
            Id = showsId && (error is null || answer is { Settings.Stream: true, FirstTokenAt: not 0 }) ? answer.Id : _record.Id,
            PromptTokens = Math.Max(answer.Usage.Prompt, error?.Overflow?.Tokens ?? 0),
            CachedTokens = answer.Usage.Cached,
            CompletionTokens = answer.Usage.Completion,
            ReasoningTokens = answer.Usage.Thought,
            CacheMiss = MissOf(answer),
            Why = answer.Best.SelectMany(choice => choice.Reasons).Distinct().Take(MaxReasons).ToArray() is [_, ..] reasons ? reasons : null,
        };

    private RequestOutcome OutcomeOf(ApiException? error, bool hasLeft) => error switch
    {
        null when hasLeft && (_completion is not { IsFinished: true } || _ending != Ending.Finished) => RequestOutcome.Abandoned,
        null => _completion?.Best.Any(one => one.Finish == FinishReason.Length) == true ? RequestOutcome.Length : RequestOutcome.Finished,
        // This outcome does not count against the mesh.
        { Code: RunningRequest.CancelledCode } => RequestOutcome.Abandoned,
        { Kind: ErrorKind.Unavailable } when !_clock!.HasRead && (_replicas.AreSound || error.Code == ApiErrors.MeshHalted) =>
            RequestOutcome.Refused,
        { Kind: ErrorKind.Unavailable or ErrorKind.Internal } => RequestOutcome.Failed,
        _ => RequestOutcome.Refused,
    };

    /// <summary>Of the first prompt. Only its first token tells what the cache had.</summary>
    private CacheMiss? MissOf(Completion answer)
    {
        var (settings, first) = (answer.Settings, answer.Choices[0]);
        if (answer.FirstTokenAt == 0 || !_choices.TryGetValue(first, out var tally))
            return null;
        if (answer.Tokenizer is null || settings.Caching == PromptCaching.Off)
            return new(answer.Tokenizer is null ? MissReason.Unknown : MissReason.Off);
        if (tally.Replicas.Keys.Any(peer => peer.Card.LacksPromptCache))
            return new(MissReason.NoCache);
        // In these cases the experts read another text than the prompt, or do not tell what they had of it.
        if (first.Parts.Count > 1 || answer.Request.Begun is not null || settings is { Echo: true, LogProbabilities: not null }
            || tally.Replicas.Keys.Any(peer => peer.Card.ContextLength < answer.Prompts[0].Length))
            return new(MissReason.New);
        return history.Explain(
            $"{_record.Owner}\n{_name}\n{answer.Family}\n{Kind}\n{settings.Caching}", new(answer.PromptOf(first), answer.Request),
            answer.Choices.Take(settings.Candidates).Min(one => one.CachedTokens),
            [.. tally.Replicas.Keys.Select(_replicas.ReaderOf)], _arrived);
    }
}
