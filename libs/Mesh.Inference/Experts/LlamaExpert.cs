using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Images;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Threads;
using Mesh.Inference.Tokenizer;
using Mesh.Inference.Windows;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Experts;

/// <summary>
/// A loaded model that answers steps: the expert itself, in this process. Steps of all sessions share one decode loop; see <see cref="IExpertChannel"/>
/// for what a step means.
/// </summary>
public sealed class LlamaExpert : IExpertChannel, IAsyncDisposable
{
    /// <summary>The llama.cpp that computes, by its version.</summary>
    public static string Library => $"ggml {LlamaLibrary.Layout.GgmlVersion}";

    /// <summary>A full collection pauses the other experts.</summary>
    private const long WorthCollecting = 64 << 20;

    /// <summary>A GPU shows no progress within a batch, and its driver may compile kernels for one.</summary>
    private static readonly TimeSpan GpuBatch = TimeSpan.FromMinutes(2);

    private readonly LlamaModel _model;
    private readonly bool _ownsModel;
    private readonly DecodeLane[] _lanes;
    private readonly LaneTable _table;
    private readonly Embedder _embedder;
    private readonly BlockStore? _store;
    private readonly BlockExchange? _exchange;
    private int _disposed;

    /// <param name="joins">The expert's lanes are members of the phases.</param>
    internal LlamaExpert(LlamaModel model, ILogger logger, bool ownsModel, bool joins = true)
    {
        var (spec, plan, options) = (model.Spec, model.Plan, model.Options);
        (_model, _ownsModel, Expert) = (model, ownsModel, spec.Id);
        _lanes = new DecodeLane[plan.Lanes];
        _table = new(plan.Lanes);
        var faults = new DecodeFaults(() => GpuFallback.OnBroken(model), options.Time, logger);
        Broken = faults.Broken;
        try
        {
            for (var i = 0; i < _lanes.Length; i++)
                _lanes[i] = new(model.Weights, spec, plan, options, plan.Lanes == 1 ? spec.Id.Value : $"{spec.Id}/{i}", faults, logger, model.Draft);
            _embedder = new(
                model.Weights, plan.Facts.Architecture, plan.Embeddings, plan.ContextLength, plan.Threads,
                new(plan.Threads, !plan.SharesCores, CoreTable.Open(options.CoresFile, logger).Join()), faults);
            var speed = model.Speed ??= plan.Embeddings.IsEncoder ? WarmUp.Run(_embedder, model) : WarmUp.Run(_lanes[0].Context, model);
            Card = model.Card with
            {
                // A few architectures compute this length, and their header does not have it.
                Weights = model.Card.Weights! with { Width = model.Weights.EmbeddingLength },
                TokensPerSecond = speed.Generated,
                PromptTokensPerSecond = speed.Prompt,
                // An architecture that is newer than this code may have a state that its header does not show.
                IsRecurrent = model.Card.IsRecurrent || model.Weights.IsRecurrent,
            };
            if (plan.Header.Stage is { } stage)
                Stage = new(stage, plan.Facts.Embedding, stage.IsLast ? CheckpointPlaces.Of(model.Weights) : new(_ => false, hasPreamble: false));
            (_store, _exchange) = plan.IsExact ? default : OpenStore(logger);
            Images = Card.Projector is { } projector ? ImageEncoder.Open(EncoderSettingsOf(projector), options, logger) : null;
            var constraints = new ConstraintReader(model.Weights, spec, options, logger);
            foreach (var lane in _lanes)
            {
                lane.Context.Speed.Guess(speed);
                lane.Start(model.Weights, spec, plan, joins ? options : options with { Phases = null }, _store, CostOf(model), logger, constraints,
                    Images?.Cache, Stage);
            }
        }
        catch
        {
            Free();
            throw;
        }
    }

    public ExpertId Expert { get; }

    /// <summary>
    /// Completes with the reason when decodes fail even in a new context. The expert may refuse all steps then. Dispose it and load it
    /// again: in this process, it then gets fewer layers on the GPU. The task never faults, and never completes for a sound expert.
    /// </summary>
    public Task<string> Broken { get; }

    /// <summary>What was loaded, and a first guess of its speed.</summary>
    public ModelCard Card { get; }

    /// <summary>The expert's recent speed and threads.</summary>
    public ExpertSpeed Speed => _lanes.Length == 0
        ? new(Card.TokensPerSecond, Card.PromptTokensPerSecond, Card.Threads)
        : new(_lanes.Average(l => l.Context.Speed.Speed.Generated), _lanes.Average(l => l.Context.Speed.Speed.Prompt), _lanes.Sum(l => l.Context.Threads));

    /// <summary>Null for a stage, and where sessions share nothing.</summary>
    public ISavedStates? States => _exchange;

    /// <summary>Sessions that have not ended.</summary>
    public int ActiveSessions => _lanes.Sum(lane => lane.Loop.ActiveSessions);

    /// <summary>Whether a step is under way.</summary>
    public bool IsStepping => _lanes.Any(lane => !lane.Loop.IsIdle) || Images is { IsBusy: true };

    /// <summary>The memory that the expert reserves, and what its cache, its checkpoints, finished sessions and its projector have taken beyond that.</summary>
    public long UsedBytes => Card.MemoryBytes + _lanes.Sum(lane => lane.Context.GrownBytes) + (_store?.KeptBytes ?? 0)
        + (Images is { ProcessId: > 0 } ? Card.Projector!.MemoryBytes : 0);

    /// <inheritdoc cref="ExpertStatus.CacheInRam"/>
    public bool CacheInRam => _lanes.Any(lane => lane.Context.Growth.HasLeftGpu);

    /// <param name="onMoved">Is called when <see cref="CacheInRam"/> may have changed, before the step that caused it is computed.</param>
    public void WatchCache(Action onMoved)
    {
        foreach (var lane in _lanes)
            lane.Context.Growth.OnMoved = onMoved;
    }

    /// <summary>Tokens computed since the expert was loaded; one read from the cache is none.</summary>
    public long DecodedTokens => _lanes.Sum(lane => lane.Loop.DecodedTokens);

    /// <summary>How long a step has been under way without anything being computed; measured from question to question, so ask every second or so.</summary>
    public TimeSpan Stalled => _lanes.Select(lane => lane.Loop.Stalled - (_model.Weights.IsOnGpu ? GpuBatch : default)).Append(TimeSpan.Zero).Max();

    /// <summary>What the batch windows do now, lane by lane; empty where each session is computed alone.</summary>
    public IEnumerable<WindowState> Windows => _lanes.Select(lane => lane.Policy?.State).OfType<WindowState>();

    /// <summary>The first lane's window and phase, for a status page; null where batches begin at once anyway.</summary>
    public Alignment? Alignment
    {
        get
        {
            if (_model.Options.BatchWindow == WindowPolicy.AtOnce || !Windows.Any())
                return null;
            var window = Windows.First();
            var phase = _lanes[0].Policy!.Phase;
            return new(
                JsonNamingPolicy.SnakeCaseLower.ConvertName(window.Policy.ToString()), window.Trials > 0 ? window.Gain : null, window.MeanBatch,
                phase?.Turn, phase?.Period.TotalMilliseconds, phase?.Order);
        }
    }

    /// <exception cref="ObjectDisposedException">The weights may be gone.</exception>
    internal LlamaModel Model => _disposed == 0 ? _model : throw new ObjectDisposedException(nameof(LlamaExpert));

    /// <summary>Null without a projector.</summary>
    internal ImageEncoder? Images { get; }

    /// <summary>Null for a whole model.</summary>
    internal StageRole? Stage { get; }

    /// <summary>Bytes of managed memory that the decode threads ever took.</summary>
    internal long AllocatedBytes => _lanes.Sum(lane => lane.Loop.AllocatedBytes);

    /// <inheritdoc cref="AbortFlag.Pulse"/>
    internal long Pulse => _lanes.Sum(lane => lane.Loop.Pulse);

    /// <summary>Tokens of a text that are embedded at once; 0 until one was.</summary>
    internal int EmbeddingBatch => _embedder.BatchTokens;

    /// <param name="progress">Share of the file loaded, 0 to 1; called on another thread.</param>
    /// <exception cref="ModelLoadException">The model cannot run here; the message says why.</exception>
    /// <exception cref="OperationCanceledException">Loading was cancelled.</exception>
    public static Task<LlamaExpert> LoadAsync(
        ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress = null, CancellationToken cancellationToken = default) =>
        GpuFallback.LoadAsync(spec, options, logger, progress, cancellationToken);

    /// <summary>An expert on a model that is loaded already. Disposing the expert leaves the model loaded.</summary>
    /// <param name="isTrial">The expert is only tried, and does not replace another of its name among the phases.</param>
    /// <exception cref="ModelLoadException">There is no memory for its cache, or the model does not run.</exception>
    public static Task<LlamaExpert> OpenAsync(LlamaModel model, ILogger logger, bool isTrial = false, CancellationToken cancellationToken = default) =>
        LlamaModel.OnThreadOfItsOwn(() => new LlamaExpert(model, logger, ownsModel: false, joins: !isTrial), cancellationToken);

    /// <summary>An encoder refuses every step: it has no next token (<see cref="ModelCard.EmbeddingsOnly"/>).</summary>
    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) => StepAsync(request, reply, stage: null, cancellationToken);

    /// <param name="stage">A stage refuses a step without one.</param>
    internal ValueTask StepAsync(StepRequest request, StepReply reply, IStageStep? stage, CancellationToken cancellationToken)
    {
        if (_disposed == 0 && request.Image is not null && Images is not null)
            return Images.StepAsync(request, reply, cancellationToken);
        if (_disposed == 0 && _lanes.Length > 0 && (stage is null) == (Stage is null) && IsSound(request))
            return _lanes[_table.LaneOf(request.Session, begins: request.Position == 0, request.Scope.IsBackground || request.Scope.IsAhead)]
                .Loop.StepAsync(request, reply, stage, cancellationToken);
        reply.Reset(request.Session, request.Turn, StepStatus.Refused);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="DecodeLoop.Wake"/>
    internal void Wake(SessionId session) => _lanes[_table.LaneOf(session, begins: false)].Loop.Wake();

    public void Release(SessionId session) => Release(session, int.MaxValue);

    /// <param name="length">Of the text that the router accepted. The cache keeps no more, where it can be cut.</param>
    public void Release(SessionId session, int length)
    {
        if (_disposed == 0 && _table.Remove(session) is >= 0 and var lane)
            _lanes[lane].Loop.Release(session, length);
    }

    /// <summary>
    /// The final hidden states over <paramref name="tokens"/>, pooled as the model's file says, else by mean, and normalised: one vector of the model's embedding
    /// length. A model that ranks gives its scores instead.
    /// </summary>
    /// <exception cref="ArgumentException">No tokens, more than the context holds, or an id outside the vocabulary.</exception>
    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken = default) => EmbedAsync(tokens, isLastState: false, cancellationToken);

    /// <summary>The embedding before it is normalised.</summary>
    public Task<float[]> EmbedRawAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken = default)
    {
        CheckText(tokens);
        return _embedder.EmbedRawAsync(tokens, cancellationToken);
    }

    /// <summary>The final hidden state at the last of <paramref name="tokens"/>, normalised: what the model would predict the next token from.</summary>
    /// <exception cref="ArgumentException">No tokens, more than the context holds, an id outside the vocabulary, or a model that predicts no tokens.</exception>
    public Task<float[]> LastStateAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken = default) => EmbedAsync(tokens, isLastState: true, cancellationToken);

    /// <summary>For each text, the normalised final hidden state at each of its tokens. The texts are read side by side.</summary>
    /// <exception cref="ArgumentException">As <see cref="LastStateAsync"/>.</exception>
    public Task<float[][][]> StatesAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken = default)
    {
        foreach (var text in texts)
            CheckText(text);
        return _embedder.StatesAsync(texts, cancellationToken);
    }

    /// <summary>Drops an owner's texts from RAM, and all images, which have no owner. See also <see cref="PromptCacheFolder.Delete"/>.</summary>
    public async Task ForgetAsync(ulong owner)
    {
        // The lanes first, because they save to the store.
        await Task.WhenAll(_lanes.Select(lane => lane.Loop.ForgetAsync(owner)));
        _store?.Forget(owner);
        Images?.Cache.Clear();
    }

    /// <summary>A copy of what the cache holds of a session; null: nothing.</summary>
    internal Task<SequenceState?> ReadStateAsync(SessionId session, CancellationToken cancellationToken) =>
        _lanes[_table.LaneOf(session, begins: false)].Loop.ReadStateAsync(session).WaitAsync(cancellationToken);

    /// <summary>Refuses new sessions and waits until no step is under way.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken = default)
    {
        foreach (var lane in _lanes)
            lane.Loop.BeginDrain();
        while (IsStepping)
            await Task.Delay(TimeSpan.FromMilliseconds(10), cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await Task.Run(Free);
    }

    private static BatchCost CostOf(LlamaModel model) => model.Card.Offload! switch
    {
        { GpuLayers: 0 } => model.Plan.File.Number($"{model.Plan.Facts.Architecture}.expert_count") > 1 ? BatchCost.Falling : BatchCost.Proportional,
        var offload => offload.IsWhole ? BatchCost.Falling : BatchCost.Fixed,
    };

    /// <summary>A stage's state depends on weights that it does not have, so it has no identity and stays in RAM.</summary>
    private (BlockStore?, BlockExchange?) OpenStore(ILogger logger)
    {
        var (plan, options, memory) = (_model.Plan, _model.Options, _lanes[0].Context.Memory);
        if (Stage is not null || PromptCacheIdentity.Of(_model.Spec, plan) is not { } identity)
            return (new(default, memory, options.Time), null);
        var store = new BlockStore(identity, memory, options.Time);
        if (options is { PromptCacheFolder: { Length: > 0 } folder, PromptCacheBytes: > 0 })
            store.Open(new(folder, options.PromptCacheBytes, Expert, identity, options.Time, logger));
        return (store, new(store, memory, text => Task.WhenAll(_lanes.Select(lane => lane.SaveAsync(text, options.Time))), options.Time));
    }

    private Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, bool isLastState, CancellationToken cancellationToken)
    {
        CheckText(tokens);
        return _embedder.EmbedAsync(tokens, isLastState, cancellationToken);
    }

    private void CheckText(ReadOnlyMemory<int> tokens)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        if (tokens.IsEmpty || tokens.Length > Card.ContextLength || tokens.Span.IndexOfAnyExceptInRange(0, Card.VocabularySize - 1) >= 0)
            throw new ArgumentException($"An embedding takes 1 to {Card.ContextLength} tokens of this vocabulary.", nameof(tokens));
    }

    private bool IsSound(StepRequest request) =>
        request.TokenCount > 0 && request.Position >= 0 && request.Session.Value != 0
        && request.Drafts >= 0 && request.Drafts < request.TokenCount && request.Drafts <= StepLimits.Drafts
        && request.Scores >= 0 && request.Scores <= request.TokenCount
        && request.Continuation is >= 0 and <= StepLimits.Drafts && request.DraftTemperature is >= 0f and <= StepLimits.Temperature
        && request.Biases.Ids is [] or [>= 0, ..]
        && ImageCells.IndexOfUnknown(request.Tokens, Stage?.Facts.Vocabulary ?? Card.VocabularySize) < 0
        // A cell has no logits.
        && (ImageCells.End(request.Tokens) is not (> 0 and var end) || (Images is not null && end + Math.Max(request.Drafts, request.Scores) < request.TokenCount));

    private EncoderSettings EncoderSettingsOf(ProjectorCard projector)
    {
        var (spec, weights, options) = (_model.Spec, _model.Weights, _model.Options);
        var threads = new FileInfo(spec.ProjectorPath!) is { Exists: true, Length: < ModelPlan.SmallModel } ? 1
            : (spec.Threads ?? options.Threads) is null ? (int)Math.Ceiling(options.ThreadsFor(null) * FastCores.Share)
            : options.ThreadsFor(spec.Threads);
        return new(spec.ModelPath, spec.ProjectorPath!, projector.Id, weights.InputLength, weights.HasGridPositions, _lanes[0].Context.BatchTokens, threads, weights.IsOnGpu);
    }

    /// <summary>The lanes first, the model last: each uses the next.</summary>
    private void Free()
    {
        foreach (var lane in _lanes)
            lane?.Dispose();
        _exchange?.Dispose();
        _store?.Dispose();
        _embedder?.Dispose();
        Images?.Dispose();
        if (_ownsModel)
            _model.Dispose();
        // An idle process would keep its garbage, the headers of models above all, for as long as it stays idle.
        if (_model.Bytes >= ModelPlan.SmallModel && GC.GetGCMemoryInfo().TotalCommittedBytes > WorthCollecting)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        ResidentMemory.Trim();
    }
}
