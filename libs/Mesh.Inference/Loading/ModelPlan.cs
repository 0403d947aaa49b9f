using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;

namespace Mesh.Inference.Loading;

/// <summary>What loading an expert will take, reckoned from its header before anything is loaded.</summary>
/// <param name="Cells">Positions that the caches of all lanes together may grow to.</param>
/// <param name="MostSequences">Sessions it can keep at once.</param>
/// <param name="SharesCores">Nobody asked for this number of threads: it may be all cores, and less while others compute.</param>
/// <param name="Lanes">How many decode loops share the model, each with a part of the cells. An encoder has no sessions, so no cache and no lanes.</param>
/// <param name="IsExact">
/// Every session has a stream of cells of its own and is decoded alone, in one shape, so that what others do changes no bit of it. In one cache for all,
/// where the others' cells lie changes the order of sums, and a rounded sum now and then the most probable token.
/// The price is a larger cache, in which sliding layers keep all positions too, and prefixes that are not shared.
/// </param>
internal sealed record ModelPlan(ModelHeader Header, ContextPlan Context, CacheShape Cache, int Cells, int MostSequences, int Threads, bool SharesCores, int Lanes, bool IsExact)
{
    /// <summary>Below this a second thread costs more in waiting than it computes: measured, a 5 MB model decodes half as fast on two.</summary>
    public const long SmallModel = 32 << 20;

    public const int UsualOutputs = 128;

    private const int MostLanes = 4;

    /// <summary>So many sequences may exceed the cache's budget, if there is memory. With fewer, sessions soon wait for each other.</summary>
    private const int FewStates = 4, FewWindows = 16;

    /// <summary>Sequences of a first context. Without states they take no memory, but every decode checks all pairs of them.</summary>
    private const int FirstStreams = 4, FirstSharing = 16;

    /// <summary>From this size on, a state is made only when a session needs it.</summary>
    private const long LargeState = 4 << 20;

    /// <summary>Bounds the positions of a model that keeps nothing for them.</summary>
    private const long LeastPerToken = 64;

    /// <summary>Weights, vocabulary and adapters.</summary>
    private long LoadedBytes { get; init; }

    /// <summary>The budget, less what a draft model and a projector take.</summary>
    private long BudgetBytes { get; init; }

    /// <summary>The buffers of a lane's batch, without its masks.</summary>
    public long ComputeBytes { get; private init; }

    /// <summary>Tokens that a lane computes at once.</summary>
    public int BatchTokens { get; private init; }

    /// <summary>Something drafts a few tokens for it in every round, such as a draft model.</summary>
    public bool HasDrafter { get; init; }

    /// <summary>The claim to GPU memory for the KV cache, set once the model is loaded. Null: no layer is on a GPU.</summary>
    public GpuCache? GpuCache { get; init; }

    /// <summary>Set once a model with a draft head is loaded.</summary>
    public HeadModel? Head { get; init; }

    /// <param name="besideBytes">What the expert's draft model and projector take of the budget.</param>
    /// <exception cref="ModelLoadException">The file cannot be used or takes more than the budget.</exception>
    public static ModelPlan Make(ExpertSpec spec, InferenceOptions options, long besideBytes = 0)
    {
        options.Validate();
        var header = ModelHeader.Of(spec.ModelPath, options.Time);
        var (file, facts, embeddings) = (header.File, header.Facts, header.Embeddings);
        foreach (var adapter in spec.Adapters)
            AdapterFile.Check(adapter);
        if (spec.ContextLength is < 8)
            throw new ModelLoadException($"A context of {spec.ContextLength} tokens is too short; give at least 8.");
        var cache = embeddings.IsEncoder ? CacheShape.None : CacheShape.Of(file, facts, CacheShape.TypeOf(options.CacheType));
        if (options.Deterministic)
            cache = cache.WithoutWindows();
        // An encoder computes a text in one piece.
        var text = Math.Min(spec.ContextLength ?? options.MaxContext ?? ContextPlan.Usual, facts.TrainedContext);
        var compute = embeddings.IsEncoder ? facts.ComputeBytes(file, text, 0) : facts.ComputeBytes(file, Math.Min(text, options.PlannedBatch()), UsualOutputs);
        if (header.Stage is { } stage)
            compute += stage.BufferBytes(facts.Embedding, options.PlannedBatch());
        var loaded = header.LoadedBytes + facts.VocabularyBytes + spec.Adapters.Sum(a => new FileInfo(a.Path).Length);
        if (options.HeadBytes is { } head)
            (loaded, compute) = (loaded + head.Loaded, compute + head.Lane);
        var budget = (options.MemoryBudget > 0 ? options.MemoryBudget : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4 * 3) - besideBytes;
        var free = budget - loaded - compute;
        var grows = !options.Deterministic && !embeddings.IsEncoder && embeddings.Pooling != Pooling.Rank;
        var context = ContextPlan.Make(spec, options, facts.TrainedContext, cache, free, grows);
        // A stage's length is the most that its chain allows, and nobody's wish. A GPU should not give up layers to keep room for it.
        if (header.Stage is not null)
            context = context with { UsualLength = Math.Min(context.UsualLength, ContextPlan.Usual) };

        var isSmall = spec.Threads is null && options.Threads is null && header.LoadedBytes < SmallModel;
        var threads = isSmall ? 1 : options.ThreadsFor(spec.Threads);
        var sharesCores = threads > 1 && spec.Threads is null && options is { Threads: null, ExpertsOnMachine: null, Deterministic: false };
        var plan = new ModelPlan(header, context, cache, Cells: 0, MostSequences: 0, threads, sharesCores, Lanes: 0, IsExact: true)
        {
            LoadedBytes = loaded,
            BudgetBytes = budget,
            ComputeBytes = compute,
            BatchTokens = options.PlannedBatch(),
            HasDrafter = spec.DraftModelPath is not null || options.HeadBytes is not null,
        };
        if (!embeddings.IsEncoder)
            plan = plan.WithSessions(options, free, isSmall);
        if (options.MemoryBudget > 0 && besideBytes + plan.MemoryBytes is var needed && needed > options.MemoryBudget)
            throw new ModelLoadException($"It needs {needed >> 20} MiB of memory, but an expert's budget is {options.MemoryBudget >> 20} MiB. Raise Mesh__Inference__MemoryBudget.")
            {
                NeededBytes = needed,
            };
        return plan;
    }

    /// <inheritdoc cref="ModelHeader.File"/>
    public GgufFile File => Header.File;

    public ModelFacts Facts => Header.Facts;

    public EmbeddingFacts Embeddings => Header.Embeddings;

    /// <summary>Tokens one session may hold.</summary>
    public int ContextLength => Context.Length;

    /// <summary>The factors that llama-server takes with a context of this length. Null where the model has only one set.</summary>
    public LongRope? Rope => Facts.LongRopeFrom is { } original ? new(Facts.Architecture, original, IsLong: ContextLength > original) : null;

    public int CellsPerLane => Lanes == 0 ? 0 : Cells / Lanes;

    /// <summary>How many sequences a lane's cache may grow to.</summary>
    public int Sequences => Lanes == 0 ? 0 : IsExact ? Math.Clamp(CellsPerLane / ContextLength, 1, MostSequences) : (MostSequences + Lanes - 1) / Lanes;

    /// <summary>Rows of logits one decode may ask for; llama.cpp wants at least one a sequence. Before the last stage, every token is an output.</summary>
    public int MostOutputs => Math.Max(Sequences, Header.Stage is { IsLast: false } ? Math.Max(BatchTokens, UsualOutputs) : UsualOutputs);

    /// <inheritdoc cref="CacheShape.CellBytes"/>
    public long CellBytes => Cache.CellBytes;

    /// <summary>What each sequence of a context costs, used or not: its recurrent states and one window of the sliding layers. It is also the size of a checkpoint.</summary>
    public long StateBytes => Cache.StateBytes(ContextLength);

    public bool IsRecurrent => Cache.RecurrentBytes > 0;

    /// <inheritdoc cref="CacheShape.KvType"/>
    public int KvType => Cache.KvType;

    /// <summary>Of the context that a lane begins with.</summary>
    public int FirstSequences { get; private init; }

    /// <inheritdoc cref="FirstSequences"/>
    public int FirstCells => IsExact ? FirstSequences * ContextLength : Math.Min(Math.Max(ContextPlan.Least, BatchTokens), CellsPerLane);

    /// <summary>The first cells of all lanes.</summary>
    public int ReservedCells => Lanes * FirstCells;

    /// <summary>Weights, adapters, and each lane's first context with its compute buffers.</summary>
    public long MemoryBytes => BytesWith(FirstCells, FirstSequences);

    /// <summary>All that the lanes' caches, kept conversations and checkpoints together may ever take.</summary>
    public long MaxCacheBytes => Math.Max(Lanes * CacheBytes(FirstCells, FirstSequences), FreeBytes);

    /// <summary>What the weights and the largest batches leave of the budget.</summary>
    public long FreeBytes =>
        BudgetBytes - LoadedBytes - Lanes * (ComputeBytes + MaskBytes(IsExact ? FirstCells : CellsPerLane, FirstSequences));

    /// <summary>What llama.cpp allocates for the cache of one context.</summary>
    public long CacheBytes(int cells, int sequences) =>
        IsExact ? sequences * Cache.Bytes(cells / Math.Max(sequences, 1), 1, BatchTokens)
        : Cache.Bytes(cells, sequences, BatchTokens) + this.SnapshotsWith(cells, sequences) * sequences * Cache.RecurrentBytes;

    /// <summary>Each layer's part of <see cref="CacheBytes"/>.</summary>
    public IEnumerable<long> CacheBytesByLayer(int cells, int sequences) => Cache.Layers.Select(layer =>
        IsExact ? sequences * Cache.BytesOf(layer, cells / Math.Max(sequences, 1), 1, BatchTokens)
        : Cache.BytesOf(layer, cells, sequences, BatchTokens) + this.SnapshotsWith(cells, sequences) * sequences * layer.RecurrentBytes);

    /// <summary>The masks of a batch in a context of this size. A batch sees only the cells of its own stream.</summary>
    public long MaskBytes(int cells, int sequences)
    {
        (cells, sequences) = IsExact ? (cells / Math.Max(sequences, 1), 1) : (cells, sequences);
        return ContextPlan.MaskBytes(Cache.MaskCells(cells, sequences, BatchTokens), BatchTokens);
    }

    /// <summary>As <see cref="MemoryBytes"/>, where each lane has a context of this size.</summary>
    public long BytesWith(int cells, int sequences) => LoadedBytes + Math.Max(Lanes, 1) * (ComputeBytes + MaskBytes(cells, sequences) + CacheBytes(cells, sequences));

    /// <summary>What batches of so many tokens add to a context of this size: buffers, masks and cells of sliding layers.</summary>
    public long LargerBatchBytes(int batchTokens, int cells, int sequences) => batchTokens <= BatchTokens ? 0
        : (this with { BatchTokens = batchTokens }).BytesWith(cells, sequences) - BytesWith(cells, sequences)
            + Facts.ComputeBytes(File, batchTokens - BatchTokens, outputs: 0);

    /// <param name="free">Bytes of the budget for caches.</param>
    private ModelPlan WithSessions(InferenceOptions options, long free, bool isSmall)
    {
        var (length, state) = (ContextLength, StateBytes);
        var spare = free - ContextPlan.SessionBytes(Cache, Math.Min(length, ContextPlan.Least), BatchTokens);
        var few = IsRecurrent ? FewStates : FewWindows;
        var sequences = state == 0 ? options.MaxSequences : (int)Math.Clamp(Math.Min(Math.Max(options.CacheBytes / state, few), 1 + spare / state), 1, options.MaxSequences);
        if (ArchitectureLimits.HasOneSequence(Facts.Architecture))
            sequences = 1;
        // A small model gains next to nothing by batches, and streams for all of its sessions are cheap.
        var stream = Math.Max(Cache.WithoutWindows().Bytes(length, 1, BatchTokens), length * LeastPerToken);
        var isExact = options.Deterministic || (isSmall && !options.UsesGpu && stream <= Math.Min(options.CacheBytes, free) / options.MaxSequences);
        // A draft head needs one cache for all sequences.
        isExact &= options.HeadBytes is null;
        // Room for several sessions, within the cache's budget, but always for one of full length.
        var most = Math.Min(options.CacheBytes / Math.Max(CellBytes, 1), (free - sequences * state) / (CellBytes + ContextPlan.MaskBytes(1, BatchTokens)));
        var cells = isExact && !options.Deterministic ? options.MaxSequences * length : (int)Math.Max(length, Math.Min(most, Math.Min(8L * Context.UsualLength, 1 << 20)));
        if (isExact)
            sequences = Math.Min(sequences, cells / length);
        // A small model uses several cores by working on several sessions at once, each on one of them: nobody waits for anybody.
        var lanes = isSmall && !options.Deterministic && !options.UsesGpu ? Math.Clamp(options.LanesOfSmallModel, 1, Math.Min(MostLanes, Math.Min(cells / length, sequences))) : 1;
        var plan = this with { Cache = isExact ? Cache.WithoutWindows() : Cache };
        plan = plan with { Cells = cells, MostSequences = sequences, Lanes = lanes, IsExact = isExact, BatchTokens = Math.Min(BatchTokens, cells / lanes) };
        plan = plan with { FirstSequences = Math.Min(plan.Sequences, isExact ? FirstStreams : state == 0 ? FirstSharing : state < LargeState ? FirstStreams : 1) };
        // Where memory is short, it makes do with one lane, and then with one sequence.
        if (plan.MemoryBytes > BudgetBytes && lanes > 1)
            return WithSessions(options with { Neighbours = int.MaxValue, ExpertsOnMachine = null }, free, isSmall);
        if (plan.MemoryBytes > BudgetBytes && options.MaxSequences > 1 && (isExact || state > 0))
            return WithSessions(options with { MaxSequences = 1 }, free, isSmall);
        // A stage must load in every budget that holds one session, because its chain was planned on that.
        return plan.MemoryBytes > BudgetBytes && Header.Stage is not null && options.CacheBytes > 0 ? WithSessions(options with { CacheBytes = 0 }, free, isSmall) : plan;
    }
}
