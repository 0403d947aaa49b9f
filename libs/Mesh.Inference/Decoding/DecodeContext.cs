using System.Diagnostics;
using System.Numerics;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Threads;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>
/// What a decode loop computes with: the K/V cache and the threads. It begins small. Where sequences share their cells there is one context, and when they are all in use a larger one takes its place
/// with all that it holds. Where each has a stream of cells of its own, more contexts come beside the first: what a stream holds cannot go to a context with another number of them. For one thread.
/// </summary>
internal sealed partial class DecodeContext : IDisposable
{
    private const int FirstStreams = 4;

    private readonly ModelHandle _model;
    private readonly ModelPlan _plan;
    private readonly AbortFlag _abort;
    private readonly ContextParams _parameters;
    private readonly ThreadPoolHandle? _pool;

    /// <summary>For decodes that have all cores to themselves. Threads that sleep between two tokens cost a model of 135 M 5 % of its speed.</summary>
    private readonly ThreadPoolHandle? _pollingPool;

    private readonly ThreadChoice _choice;
    private readonly HiddenTap? _tap;
    private readonly nint[] _adapters;
    private readonly float[] _scales;
    private readonly List<ContextHandle> _contexts = [];
    private ContextHandle _last = null!;
    private readonly string _copyFolder;
    private readonly bool _holdsModel;

    public DecodeContext(ModelHandle model, ExpertSpec spec, ModelPlan plan, InferenceOptions options, AbortFlag abort, ILogger logger, CoreTable.Place? place = null)
    {
        (_model, _plan, _abort) = (model, plan, abort);
        (_parameters, Budget, Memory) = (Parameters(plan, options, abort), new(plan, options), MemoryKind.Of(model, plan.Facts.Architecture));
        _copyFolder = string.IsNullOrEmpty(options.PromptCacheFolder) ? Path.GetTempPath() : options.PromptCacheFolder;
        _choice = new(plan.Threads, !plan.SharesCores, Place = place ?? CoreTable.Open(options.CoresFile, logger).Join());
        var batchesGrow = options.BatchTokens is null && place is null && plan is { GpuCache: not null, IsExact: false, Header.Stage: null };
        Growth = new(plan, Budget, plan.GpuCache, new(plan, Budget, batchesGrow, slides: Memory.Window > 0), logger);
        // Adapters are freed last, and they are part of the model.
        model.DangerousAddRef(ref _holdsModel);
        try
        {
            _pool = plan.Threads > 1 ? ThreadPoolHandle.TryCreate(model, plan.Threads) : null;
            if (plan.Header.Stage is { IsLast: false } stage)
                _parameters = (_tap = new(plan.Facts.Architecture, stage.Layers.Count, plan.Facts.Embedding, (int)_parameters.BatchTokens)).Attach(_parameters);
            // A model takes turns with its draft model, and a stage with the other stages.
            if (plan.SharesCores && place is null && spec.DraftModelPath is null && plan.Header.Stage is null)
                _pollingPool = ThreadPoolHandle.TryCreate(model, plan.Threads, polls: true);
            _adapters = [.. spec.Adapters.Select(a => Adapter.Load(model, a.Path))];
            _scales = [.. spec.Adapters.Select(a => a.Scale)];
            // A draft model shares its place, and always takes tokens back.
            if (plan.RollsBack || (place is not null && Memory.IsRecurrent))
                _rollback = new(plan.Sequences, (int)_parameters.BatchTokens, id => (ContextOf(id), NumberOf(id)), ReadAgain);
            Growth.Claim(Cells, Sequences);
            _contexts.Add(_last = Create(Cells, Sequences));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Most tokens of a batch.</summary>
    public int BatchTokens => _last.BatchTokens;

    /// <inheritdoc cref="CacheGrowth.Sequences"/>
    public int Sequences => Growth.Sequences;

    public int Cells => Growth.Cells;

    /// <summary>The context of the last decode, or the one that has taken its place.</summary>
    public ContextHandle Handle => _last;

    public CacheGrowth Growth { get; }

    public CacheBudget Budget { get; }

    public MemoryKind Memory { get; }

    /// <summary>Where it tells the machine's other loops that it computes.</summary>
    public CoreTable.Place Place { get; }

    public SpeedMeter Speed { get; } = new();

    /// <summary>Threads of the last decode. May be read by any thread.</summary>
    public int Threads { get; private set; } = 1;

    /// <summary>A decode has failed, or a growing cache was lost. Nothing is computed until <see cref="Renew"/>.</summary>
    public bool HasFailed { get => field || _last.IsClosed || _rollback is { HasFailed: true }; private set; }

    /// <summary>The number under which a batch names a sequence.</summary>
    public int NumberOf(int sequence) => _plan.IsExact ? sequence - (sequence < FirstStreams ? 0 : 1 << BitOperations.Log2((uint)sequence)) : sequence;

    public int LastPosition(int sequence) => ContextOf(sequence).LastPosition(NumberOf(sequence));

    /// <summary>Of the last decode.</summary>
    /// <inheritdoc cref="ContextHandle.Logits"/>
    public ReadOnlySpan<float> Logits(int batchIndex, int vocabulary) => _last.Logits(batchIndex, vocabulary);

    /// <inheritdoc cref="HiddenTap.Row"/>
    public ReadOnlySpan<float> Hidden(int batchIndex) => _tap!.Row(_last, batchIndex);

    /// <param name="works">Sessions whose tokens they are.</param>
    /// <param name="sequence">One of theirs; the only one where each has cells of its own.</param>
    /// <returns>Aborted also where its threads were kept from their cores: the same batch then gets fewer.</returns>
    public DecodeResult Decode(BatchBuffer batch, int works, int sequence)
    {
        var offset = sequence - NumberOf(sequence);
        if (!HasFailed)
            _rollback?.Prepare(batch, offset);
        var result = Compute(batch, works, sequence);
        if (result == DecodeResult.Ok)
            _rollback?.OnDecoded(batch, offset);
        return result;
    }

    private DecodeResult Compute(BatchBuffer batch, int works, int sequence)
    {
        if (HasFailed)
            return DecodeResult.ComputeFailed;
        _last = ContextOf(sequence);
        var (threads, limit) = _choice.Begin(batch.Count);
        // What an ended batch leaves of a recurrent state nobody knows. And an image would have to begin again.
        if (Memory.IsRecurrent || batch.Image is not null)
            limit = TimeSpan.Zero;
        _last.UseThreads(Threads = threads);
        if (_pollingPool is not null && _pool is not null)
            _last.Attach(threads == _plan.Threads ? _pollingPool : _pool);
        _abort.EndAfter(limit);
        var begun = Stopwatch.GetTimestamp();
        var seesAhead = batch.Image is { Shape.IsCausal: false };
        if (seesAhead)
            _last.SetCausal(false);
        _tap?.Begin();
        var result = _last.Decode(batch.Native);
        HasFailed = _last.HasFailed;
        if (seesAhead)
            _last.SetCausal(true);
        var took = Stopwatch.GetElapsedTime(begun);
        _choice.End(batch.Count, took, isLate: result == DecodeResult.Aborted && limit > TimeSpan.Zero && took > limit);
        if (result == DecodeResult.Ok && works == 1)
            Speed.Learn(batch.Count, took);
        return result;
    }

    /// <summary>For the warm-up: other processes start meanwhile, and threads that wait for each other on busy cores take seconds for one token.</summary>
    public DecodeResult DecodeOnOneThread(BatchBuffer batch)
    {
        _last.UseThreads(1);
        _tap?.Begin();
        return _last.Decode(batch.Native);
    }

    /// <summary>Makes room for more cells or more sequences, as <see cref="Growth"/> allows them, and keeps all that it holds.</summary>
    /// <param name="besideBytes">What else takes the lane's memory meanwhile.</param>
    /// <returns>False: there is no more to be had.</returns>
    public bool Grow(int cells, int sequences, long besideBytes = 0)
    {
        if (cells <= Cells && sequences <= Sequences)
            return false;
        if (_plan.IsExact)
            cells = sequences * _plan.ContextLength;
        _rollback?.LeaveSnapshots();
        Growth.Claim(cells, sequences);
        return TryResize(cells, sequences, () =>
        {
            if (_plan.IsExact)
                _contexts.Add(Create(cells - Cells, sequences - Sequences));
            else
                Move(cells, sequences, Budget.Spare(cells, sequences) - besideBytes);
        });
    }

    /// <summary>Drops all that it holds, and begins again with room for so many tokens.</summary>
    public void Reset(int tokens)
    {
        _rollback?.Reset();
        var (cells, sequences) = Growth.ClaimFirst(tokens);
        TryResize(cells, sequences, () => Replace(cells, sequences, saved: null));
    }

    /// <summary>Replaces its contexts by empty ones of the same size.</summary>
    /// <exception cref="ModelLoadException">They cannot be made.</exception>
    public void Renew()
    {
        _rollback?.Reset();
        _contexts.ForEach(context => context.Dispose());
        if (!_plan.IsExact)
            Fill(Cells, Sequences, saved: null);
        else
            for (int i = 0, first = 0; i < _contexts.Count; first = FirstStreams << i++)
            {
                var streams = Math.Min(Sequences, FirstStreams << i) - first;
                _contexts[i] = Create(streams * _plan.ContextLength, streams);
            }
        (_last, HasFailed) = (_contexts[0], false);
    }

    /// <summary>The contexts first, then their threads and adapters: they use them.</summary>
    public void Dispose()
    {
        foreach (var context in _contexts)
            context.Dispose();
        _rollback?.Dispose();
        _tap?.Dispose();
        _pool?.Dispose();
        _pollingPool?.Dispose();
        foreach (var adapter in _adapters ?? [])
            Adapter.Free(_model, adapter);
        if (_holdsModel)
            _model.DangerousRelease();
    }

    private ContextHandle ContextOf(int sequence) => _contexts[_plan.IsExact && sequence >= FirstStreams ? BitOperations.Log2((uint)sequence) - 1 : 0];

    private void ThrowIfFailed()
    {
        if (HasFailed)
            throw new InvalidOperationException("The state of a failed context cannot be saved.");
    }

    private bool TryResize(int cells, int sequences, Action resize)
    {
        try
        {
            resize();
        }
        catch (Exception fault) when (fault is ModelLoadException or InvalidOperationException or OutOfMemoryException or IOException or UnauthorizedAccessException)
        {
            Growth.OnFailed(fault.Message);
            return false;
        }
        Growth.OnMade(cells, sequences);
        return true;
    }

    /// <summary>As a whole, so that prefixes stay shared. The copy goes to a file where memory has no room for it, so that the longest context needs its cache only once.</summary>
    private void Move(int cells, int sequences, long spareBytes)
    {
        var inMemory = _last.SavedBytes(ContextHandle.AllSequences) <= spareBytes;
        using var saved = _last.Save(ContextHandle.AllSequences, folder: inMemory ? null : _copyFolder);
        Replace(cells, sequences, saved);
    }

    /// <summary>The old cache goes before the new one comes, and is made again if that fails.</summary>
    private void Replace(int cells, int sequences, NativeBlock? saved)
    {
        try
        {
            Fill(cells, sequences, saved);
        }
        catch
        {
            Fill(Cells, Sequences, saved);
            throw;
        }
    }

    private void Fill(int cells, int sequences, NativeBlock? saved)
    {
        _last.Dispose();
        try
        {
            _contexts[0] = _last = Create(cells, sequences);
        }
        catch (ModelLoadException) when (Growth.IsOnGpu)
        {
            Growth.OnFailedOnGpu(cells, sequences);
            Fill(cells, sequences, saved: null);
        }
        if (saved is not null && !_last.Restore(ContextHandle.AllSequences, saved))
            throw new InvalidOperationException("llama.cpp failed to copy the contents of the smaller cache.");
    }

    private ContextHandle Create(int cells, int sequences)
    {
        var parameters = _model.IsOnGpu && !Growth.IsOnGpu ? _parameters.WithCacheInMainMemory() : _parameters;
        (parameters.Cells, parameters.MaxSequences) = ((uint)cells, (uint)sequences);
        parameters.RecurrentSnapshots = (uint)_plan.SnapshotsWith(cells, sequences);
        parameters.BatchTokens = parameters.MicroBatchTokens = (uint)Growth.Batch.Tokens;
        var context = ContextHandle.Create(_model, parameters);
        try
        {
            _plan.Head?.Attach(context, parameters);
            if (_pool is not null)
                context.Attach(_pool);
            if (_adapters.Length > 0)
                context.SetAdapters(_adapters, _scales);
            return context;
        }
        catch
        {
            context.Dispose();
            throw;
        }
    }

    private static unsafe ContextParams Parameters(ModelPlan plan, InferenceOptions options, AbortFlag abort)
    {
        var parameters = ContextHandle.DefaultParams();
        parameters.UnifiedKv = plan.IsExact ? (byte)0 : (byte)1;
        // In a ring of cells, a rejected draft moves the tokens after it, and with them the order of sums.
        parameters.SwaFull = plan.IsExact ? (byte)1 : (byte)0;
        parameters.TypeK = parameters.TypeV = plan.KvType;
        // llama.cpp quantizes V only with flash attention.
        if (plan.KvType != CacheShape.F16 || ArchitectureLimits.NeedsFlashAttention(plan.Facts.Architecture))
            parameters.FlashAttention = 1;
        parameters.BatchTokens = parameters.MicroBatchTokens = (uint)Math.Min(options.PlannedBatch(), plan.CellsPerLane);
        parameters.MaxOutputs = (uint)plan.MostOutputs;
        parameters.Threads = parameters.BatchThreads = plan.Threads;
        parameters.AbortCallback = AbortFlag.Callback;
        parameters.AbortUser = abort.Address;
        return parameters;
    }
}
