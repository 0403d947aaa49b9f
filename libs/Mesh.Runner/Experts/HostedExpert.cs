using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Runner.Experts;

/// <summary>One expert in this process, loaded at most once: when it is unloaded, or wanted after that, another takes its place.</summary>
public sealed class HostedExpert : IProgress<float>
{
    /// <summary>On the slowest machine something is computed within this time.</summary>
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(10);

    /// <summary>A session without a step for so long counts as abandoned.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    /// <summary>How long an expert that leaves waits for its routers to read its last frames.</summary>
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(1);

    /// <summary>For so long after a step, its speed and its memory may still change.</summary>
    private static readonly TimeSpan ActiveTime = TimeSpan.FromSeconds(5);

    private const string Stops = "Its worker is stopping.";

    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly long _freed;
    private volatile IExpertBackend? _backend;
    private volatile ModelCard? _card;
    private volatile string? _refusal, _fetching, _shortage;
    private volatile Phase _phase;
    private volatile bool _draining, _isTooLarge;
    private float _progress;
    private long _touched, _stepped, _steps, _missingBytes;
    private int _streams, _links, _embeddings;

    /// <param name="before">The one whose place it takes. What is known of the same model stays known.</param>
    public HostedExpert(ExpertSpec spec, TimeProvider time, HostedExpert? before = null)
    {
        (Spec, _time, EarlierRefusal) = (spec, time, before?._refusal);
        (Stopping, Routers) = (_stop.Token, new(() => IsAlive));
        Touch();
        if (before is not { IsRefused: false } || before.Spec != spec)
            return;
        (_card, Downloads, Projector, ProjectorFailure) = (before._card, before.Downloads, before.Projector, before.ProjectorFailure);
        HeadPath = before.HeadPath;
        // With its old card, it would look as if it were being loaded.
        if (before is { Tuning.IsApplied: false, State: ExpertState.Unloaded })
            _card = null;
        (_phase, _freed) = (before.HoldsMemory || before._phase == Phase.Freeing ? Phase.Freeing : Phase.Inspecting, before.UsedBytes);
    }

    /// <summary>In <see cref="Freeing"/>, the one before it still holds memory.</summary>
    private enum Phase { Inspecting, Freeing, Unloaded, Loading, Ready, Refused }

    /// <summary>Is called when its phase changes, and when work begins after a rest. It must not block.</summary>
    public Action OnChanged { get; init; } = () => { };

    /// <summary>From <see cref="ProcessorMeter.Open"/>.</summary>
    internal Func<bool, ProcessorUse?>? Processor { get; init; }

    public ExpertSpec Spec { get; }

    /// <summary>Changed under its host's lock.</summary>
    public HostedTuning Tuning { get; set; } = new(null, null);

    public RouterStreams Routers { get; }

    /// <summary>Cancelled when it is unloaded: its streams close, its steps end.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>The loading and what follows from it; never faults.</summary>
    public Task Loading { get; set; } = Task.CompletedTask;

    /// <summary>Whether it is to be loaded once it is inspected. Changed under its host's lock.</summary>
    public bool IsWanted { get; set; }

    /// <inheritdoc cref="ExpertStatus.Memory"/>
    public MachineMemory? Memory { get; set; }

    /// <inheritdoc cref="ExpertStatus.Computer"/>
    public Computer? Computer { get; set; }

    /// <inheritdoc cref="ExpertStatus.KeepAlive"/>
    public TimeSpan? KeepAlive { get; init; }

    /// <inheritdoc cref="ExpertStatus.IsParked"/>
    public bool IsParked { get; init; }

    /// <inheritdoc cref="ExpertStatus.WasEvicted"/>
    public bool WasEvicted { get; set; }

    /// <inheritdoc cref="ExpertStatus.AwaitsUnload"/>
    public bool AwaitsUnload { get; set; }

    /// <summary>The paths of its models from the hub, by their names.</summary>
    public ConcurrentDictionary<string, string> Downloads { get; } = [];

    /// <summary>As it was when the expert was last inspected.</summary>
    public FoundProjector Projector { get; set; } = new();

    /// <summary>Why the projector that it names was not downloaded. Later loads do not wait for another try.</summary>
    public string? ProjectorFailure { get; set; }

    /// <summary>The file of its draft head, as of the last inspection.</summary>
    public string? HeadPath { get; set; }

    /// <summary>Null until <see cref="ModelIdentities"/> is asked for it.</summary>
    public Task<string>? Digest { get; set; }

    /// <summary>Why this worker cannot hold it whole, in sentences; null where it can.</summary>
    public string? Excess { get; set; }

    /// <summary>Completes when the hosts of stages are no longer as they were at its inspection.</summary>
    public Task RoomChanged { get; set; } = Task.CompletedTask;

    /// <summary>The stages that are being fetched and loaded.</summary>
    public Chain? PlannedChain { get; set; }

    /// <summary>Of the one whose place it took.</summary>
    public string? EarlierRefusal { get; }

    public bool IsRefused => _phase == Phase.Refused;

    /// <summary>Null until it is inspected.</summary>
    public ModelCard? Card => _backend?.Card is not { } loaded ? _card : Projector.Refusal is null ? loaded : loaded with { ProjectorRefusal = _card?.ProjectorRefusal };

    /// <summary>Whether it is loaded, or its weights are being read.</summary>
    public bool HoldsMemory => _phase is Phase.Loading or Phase.Ready;

    /// <summary>Whether unloading it would cut an answer.</summary>
    public bool IsInUse => _backend is { } backend && (Volatile.Read(ref _embeddings) > 0 || (backend.IsStepping && IsAlive)
        || (backend.ActiveSessions > 0 && _time.GetElapsedTime(Volatile.Read(ref _stepped)) < LongestPause));

    internal bool IsStepping => _backend is { IsStepping: true };

    private long UsedBytes => _backend?.UsedBytes ?? (_phase == Phase.Freeing ? _freed : 0);

    /// <summary>Its status may change without <see cref="OnChanged"/>.</summary>
    public bool IsActive => _backend is ISplitBackend or { ActiveSessions: > 0 } || _time.GetElapsedTime(Volatile.Read(ref _stepped)) < ActiveTime;

    /// <summary>Whether its model is being downloaded.</summary>
    public bool IsFetching => _fetching is not null;

    /// <summary>It is told while <see cref="IsFetching"/>.</summary>
    public Download? Download { get; set; }

    /// <summary>Another runner takes it over: it goes when the last stream has.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Its routers released all sessions before the time to stop was over.</summary>
    public bool WasDrained { get; private set; }

    public bool HasStreams => Volatile.Read(ref _streams) > 0;

    /// <summary>Whether a stream is open besides those of <see cref="CountLink"/>.</summary>
    public bool HasRemoteStreams => Volatile.Read(ref _streams) > Volatile.Read(ref _links);

    /// <summary>False when it computes something and does not get on: its routers shall not wait for it.</summary>
    public bool IsAlive => _backend is not { } backend || backend.Stalled < LongestStall;

    public ExpertState State => _phase switch
    {
        Phase.Refused => ExpertState.Refused,
        _ when _draining => ExpertState.Draining,
        Phase.Ready => ExpertState.Ready,
        Phase.Unloaded => ExpertState.Unloaded,
        Phase.Freeing when !IsWanted => ExpertState.Draining,
        _ => ExpertState.Loading,
    };

    /// <summary>How long nobody has asked for it; zero while a stream is open.</summary>
    public TimeSpan Unused => HasStreams ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _touched));

    public void Touch() => Volatile.Write(ref _touched, _time.GetTimestamp());

    public ExpertStatus Describe()
    {
        // The state first: whoever sees it ready finds its speeds in the card.
        var (state, progress) = (State, Volatile.Read(ref _progress));
        return new()
        {
            Id = Spec.Id,
            State = state,
            Reason = _refusal ?? (_draining ? Stops : _fetching ?? _shortage),
            IsTooLarge = _isTooLarge,
            MissingBytes = _missingBytes,
            Chain = state == ExpertState.Refused ? null : (_backend as ISplitBackend)?.Chain ?? PlannedChain,
            Progress = _backend is null ? progress : 1f,
            Download = IsFetching ? Download : null,
            HubFile = Path.GetFileName(Downloads.GetValueOrDefault(Spec.ModelPath)),
            Model = state == ExpertState.Refused || (IsFetching && _phase is Phase.Inspecting or Phase.Freeing) ? null : Card,
            Speed = _backend?.Speed,
            Processor = Processor?.Invoke(_backend is { ActiveSessions: > 0 }),
            ActiveSessions = _backend?.ActiveSessions ?? 0,
            CacheInRam = _backend?.CacheInRam ?? false,
            Alignment = _backend?.Alignment,
            Memory = Memory,
            Computer = Computer,
            UsedBytes = UsedBytes,
            KeepAlive = Tuning.OfMachine?.KeepAlive ?? KeepAlive,
            IsParked = IsParked,
            TakesTuning = true,
            Tuning = Tuning.Ordered,
            NeedsReload = !Tuning.IsApplied,
            AwaitsUnload = AwaitsUnload,
            WasEvicted = WasEvicted && !IsWanted,
        };
    }

    /// <summary>Like <see cref="IExpertChannel.StepAsync"/>; an expert that is not ready says so in the reply.</summary>
    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        var backend = _backend;
        // A session's first tokens: what a stopping worker no longer begins. It still gives their states to those that take over.
        var refuses = _refusal is not null || Stopping.IsCancellationRequested
            || (request.State is null ? _draining && request.Position == 0 : backend is not { Card.SharesStates: true });
        if (backend is not null && !refuses)
        {
            var now = _time.GetTimestamp();
            if (_time.GetElapsedTime(Interlocked.Exchange(ref _stepped, now), now) >= ActiveTime)
                _steps = 0;
            // The record of a short answer needs the times of a chain sooner than the feed's pace brings them.
            var step = Interlocked.Increment(ref _steps);
            if (step == 1 || (step is 3 or 8 or 32 && backend is ISplitBackend))
                OnChanged();
            return backend.StepAsync(request, reply, cancellationToken);
        }
        reply.Reset(request.Session, request.Turn, refuses || _phase == Phase.Unloaded || !IsWanted ? StepStatus.Refused : StepStatus.Loading);
        return default;
    }

    /// <summary>Answers a request of <see cref="EmbeddingCodec"/> or <see cref="StateCodec"/>.</summary>
    /// <exception cref="ArgumentException">The texts are malformed or beyond the bounds.</exception>
    /// <exception cref="InvalidOperationException">It is not loaded.</exception>
    public async Task<byte[]> EmbedAsync(byte[] texts, CancellationToken cancellationToken = default)
    {
        var backend = _backend ?? throw new InvalidOperationException($"Expert '{Spec.Id}' is {State.ToString().ToLowerInvariant()}.");
        Interlocked.Increment(ref _embeddings);
        try
        {
            if (StateCodec.AsksStates(texts))
                return StateCodec.Write(await backend.StatesAsync(StateCodec.ReadTexts(texts), Stopping));
            var vectors = new List<float[]>();
            foreach (var text in EmbeddingCodec.ReadTexts(texts))
            {
                cancellationToken.ThrowIfCancellationRequested();
                vectors.Add(await (EmbeddingCodec.AsksLastState(texts) ? backend.LastStateAsync(text, Stopping)
                    : EmbeddingCodec.AsksRaw(texts) ? backend.EmbedRawAsync(text, Stopping) : backend.EmbedAsync(text, Stopping)));
            }
            return EmbeddingCodec.Write(vectors);
        }
        finally
        {
            Interlocked.Decrement(ref _embeddings);
            OnChanged();
        }
    }

    public void Release(SessionId session, int length = int.MaxValue) => _backend?.Release(session, length);

    /// <param name="change">1 before a stream of the runner's own router opens, and -1 after it has closed.</param>
    public void CountLink(int change) => Interlocked.Add(ref _links, change);

    public void OnStreamOpened() => Interlocked.Increment(ref _streams);

    public void OnStreamClosed()
    {
        Touch();
        Interlocked.Decrement(ref _streams);
    }

    /// <param name="how">How far the download is or what it waits for, for people.</param>
    /// <param name="share">Of the model that is here; null: as before.</param>
    public void Fetches(string how, float? share = null)
    {
        _fetching = how;
        // All of it would mean that it is loaded.
        if (share is { } here)
            Volatile.Write(ref _progress, Math.Min(here, 0.99f));
    }

    /// <summary>From here on its progress is that of the loading.</summary>
    public void Fetched()
    {
        Volatile.Write(ref _progress, 0);
        _fetching = null;
    }

    /// <summary>By now the one before it has freed its memory. Unless it is wanted, it stays unloaded.</summary>
    public void Inspected(ModelCard card)
    {
        (_card, Digest) = (card, null);
        Enter(IsWanted ? Phase.Loading : Phase.Unloaded);
    }

    /// <param name="shortage">Why it was not loaded although it is wanted.</param>
    public void StayUnloaded(string shortage)
    {
        _shortage = shortage;
        Enter(Phase.Unloaded);
    }

    public void Loaded(IExpertBackend backend)
    {
        _backend = backend;
        Enter(Phase.Ready);
    }

    public void Refuse(string reason, bool isTooLarge = false, long missingBytes = 0)
    {
        (_isTooLarge, _missingBytes, _refusal) = (isTooLarge, missingBytes, reason);
        Enter(Phase.Refused);
    }

    /// <summary>For one that nobody has asked for: it goes when the one before it would have.</summary>
    public void InheritExpiry(HostedExpert before) => (_touched, IsLeaving) = (before.HasStreams ? _touched : before._touched, before.IsLeaving);

    /// <summary>The first progress lets routers read the tokenizer, so they hear of it at once.</summary>
    void IProgress<float>.Report(float value)
    {
        if (Interlocked.Exchange(ref _progress, Math.Clamp(value, 0f, 1f)) == 0)
            OnChanged();
    }

    public void BeginDrain()
    {
        _draining = true;
        OnChanged();
    }

    /// <summary>Begins nothing new from here on; completes when the routers have moved or finished its sessions, and no step runs.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        // The routers hear it before the first refusal.
        var released = Routers.LeaveAsync();
        BeginDrain();
        await released.WaitAsync(cancellationToken);
        WasDrained = true;
        await (_backend?.DrainAsync(cancellationToken) ?? Task.CompletedTask);
        await CloseStreamsAsync(Stops, cancellationToken);
    }

    public async Task CloseStreamsAsync(string reason, CancellationToken cancellationToken) =>
        await Routers.CloseAsync(reason).WaitAsync(Farewell, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Ends its streams and steps, and unloads the model. Once only.</summary>
    /// <returns>Whether it was loaded.</returns>
    public async Task<bool> UnloadAsync()
    {
        await _stop.CancelAsync();
        await Loading;
        if (_backend is not { } backend)
            return false;
        await backend.DisposeAsync();
        return true;
    }

    private void Enter(Phase phase)
    {
        _phase = phase;
        OnChanged();
    }
}
