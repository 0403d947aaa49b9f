using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Loading;

/// <summary>The plans of an expert's model and of its draft model or head. Inspecting and loading both start from it, so they agree on the card.</summary>
internal sealed record ExpertPlan(ExpertSpec Spec, InferenceOptions Options, ModelPlan Model, ExpertPlan? Draft)
{
    /// <summary>Of the first attempt to load it.</summary>
    public LayerWish Wish => Options.UsesGpu ? LayerWish.Of(Spec.GpuLayers, Model.Facts.Layers + 1) : LayerWish.Cpu;

    /// <summary>Why it gets no GPU although somebody would expect one, in sentences.</summary>
    public string? CpuReason { get; init; }

    /// <summary>Null where crashes are not remembered.</summary>
    public GpuCrashes.Watch? Crashes { get; init; }

    /// <summary>Null where it drafts without a head.</summary>
    public HeadPlan? Head { get; private init; }

    /// <summary>Why the model's head is not used, in sentences.</summary>
    public string? HeadRefusal { get; private init; }

    /// <summary>A head in the model's file is loaded even if this expert does not use it, because another may share the weights.</summary>
    public bool LoadsHeadLayer { get; private init; }

    private ProjectorPlan? Projector { get; init; }

    /// <summary>The least that a GPU keeps room for from the start. A longer cache takes what is free then.</summary>
    public CacheSize UsualCache => new(Model.IsExact ? Model.FirstCells : Math.Max(Model.FirstCells, Model.Context.UsualLength), Model.FirstSequences);

    public LayerSizes UsualLayers => LayersWith(UsualCache.Cells, UsualCache.Sequences);

    /// <summary>With the largest cache: nobody makes room when that of a draft model grows.</summary>
    private long BytesAsDraft =>
        Model.BytesWith(Model.CellsPerLane, Model.Sequences) + (Model.IsRecurrent ? Model.Sequences * Model.StateBytes : 0);

    private CacheShape SmallCache =>
        CacheShape.Of(Model.File, Model.Facts, CacheShape.Q8) is var small && Model.IsExact ? small.WithoutWindows() : small;

    /// <summary>Without speeds.</summary>
    public ModelCard Card => new()
    {
        Name = Model.Facts.Name,
        ModelPath = Spec.ModelPath,
        TokenizerFingerprint = Model.Header.Hashes.Fingerprint,
        Family = Model.Header.Hashes.Family,
        TokenizerFile = Model.Header.TokenizerFile,
        Weights = Model.Header.Weights,
        Details = DetailsReader.Read(Model.Header, Spec.ChatTemplate),
        PromptFormat = TokenizerFingerprint.OfPrompts(Model.File, Model.Header.Hashes.Fingerprint, Spec.ChatTemplate),
        ChatTemplate = Spec.ChatTemplate,
        VocabularySize = Model.Facts.Vocabulary,
        ContextLength = Model.ContextLength,
        ContextLimit = Model.Context.Limit,
        Parameters = Model.Header.Parameters,
        MemoryBytes = Model.MemoryBytes + (Draft?.BytesAsDraft ?? 0),
        GpuBytes = Wish.Max == 0 ? 0 : UsualLayers.BytesOfLast(Wish.Max) + (Draft?.Card.GpuBytes ?? 0),
        ReservedTokens = Model.ReservedCells,
        BytesPerToken = Model.Cells > Model.ReservedCells ? Model.CellBytes + ContextPlan.MaskBytes(1, Model.BatchTokens) : 0,
        SmallCacheSaving = Model.CellBytes == 0 ? 0 : Model.CellBytes - SmallCache.CellBytes,
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
        Threads = Math.Max(Model.Lanes, Model.Threads),
        Description = Spec.Description,
        Examples = ExampleQuestions.OrNull(Model.File.Strings("mesh.examples")),
        Sampling = Model.Header.Sampling,
        MaxCredit = Model.Header.Stage is not null || Model.Embeddings.OnlyEmbeds ? 0
            : Model.Cache.Window > 0 && !Model.IsExact ? StepLimits.SlidingCredit : StepLimits.Credit,
        LacksPromptCache = Model.IsExact,
        Projector = Projector?.Card,
        ProjectorRefusal = Projector?.Refusal,
        EmbeddingsOnly = Model.Embeddings.OnlyEmbeds,
        Ranks = Model.Embeddings.Ranks,
        AlsoEmbeds = Model.Embeddings.RanksAndEmbeds,
        HasDraftHead = Head is not null,
        IsRecurrent = Model.IsRecurrent,
        RollsBack = Model.RollsBack,
        DraftCost = Draft is null ? Head?.Cost ?? 0 : (float)Draft.Model.File.Length / Model.Header.WholeBytes,
    };

    /// <exception cref="ModelLoadException">A file cannot be used, or they take more than the budget.</exception>
    public static ExpertPlan Make(ExpertSpec spec, InferenceOptions options)
    {
        options = options.For(spec);
        options.Validate();
        var weights = ModelHeader.Of(spec.ModelPath, options.Time).Weights;
        if (weights.Architecture == HeadFiles.Architecture)
            throw new ModelLoadException("This GGUF file is a draft head, not a model. Put it beside its model as 'mtp-NAME.gguf'.");
        var isAsked = spec.GpuLayers != ExpertSpec.FittingLayers;
        var hasGpu = spec.GpuLayers != 0 && (isAsked || GpuDevices.AreTried) && GpuDevices.All.Count > 0;
        var crashes = hasGpu ? GpuCrashes.Open(options.GpuFolder, options.Time)?.WatchOf(Convert.ToInt64(weights.Id[..15], 16)) : null;
        var reason = hasGpu ? crashes?.Ban : spec.GpuLayers != 0 && (isAsked || GpuDevices.IsMissed) ? GpuDevices.Lack : null;
        options = options with { UsesGpu = hasGpu && reason is null };
        if (options.UsesGpu)
            options = options with { CacheType = CacheTypeChoice.For(new(spec, options, ModelPlan.Make(spec, options), null), GpuDevices.All) };
        var plan = ModelPlan.Make(spec, options);
        var draft = spec.DraftModelPath is { } path ? MakeDraft(spec, options, plan, path) with { Crashes = crashes } : null;
        var projector = ProjectorPlan.Make(spec, options, draft is null ? plan : ModelPlan.Make(spec, options, draft.BytesAsDraft), draft?.BytesAsDraft ?? 0);
        return new ExpertPlan(spec, options, projector.Model, draft) { CpuReason = reason, Crashes = crashes, Projector = projector }.WithHead();
    }

    /// <summary>What its layers take on a GPU with a cache of this size.</summary>
    public LayerSizes LayersWith(int cells, int sequences)
    {
        var adapters = Spec.Adapters.Sum(adapter => new FileInfo(adapter.Path) is { Exists: true } file ? file.Length : 0) / Model.Facts.Layers;
        return LayerSizes.Of(Model.File, Model.Facts, LoadsHeadLayer) with
        {
            Cache = [.. Model.CacheBytesByLayer(cells, sequences).Select(bytes => bytes + adapters), Head?.File?.Length ?? 0],
            PerGpu = Model.ComputeBytes + Model.MaskBytes(cells, sequences),
        };
    }

    /// <param name="room">Bytes that each GPU has for it.</param>
    /// <inheritdoc cref="LayerPlacement.Choose"/>
    public (LayerPlacement Placement, CacheSize Cache) PlaceIn(IReadOnlyList<long> room, LayerWish wish) => LayerPlacement.Choose(
        cache => LayersWith(cache.Cells, cache.Sequences), UsualCache, Model.IsExact ? UsualCache : new(Model.CellsPerLane, Model.Sequences), room, wish);

    /// <summary>A head only saves time, so it gives way to a usual context and to a projector.</summary>
    private ExpertPlan WithHead()
    {
        const string NoRoom = "The memory budget has no room for it. Raise Mesh__Worker__MemoryBudget.";
        var plain = this;
        try
        {
            if (HeadPlan.Make(Spec, Options, Model) is not { } head)
                return this;
            plain = this with { LoadsHeadLayer = !head.SharesCache };
            if (Draft is not null)
                return plain;
            var options = Options with { HeadBytes = (head.File?.Length ?? 0, head.LaneBytes) };
            var projector = ProjectorPlan.Make(Spec, options, ModelPlan.Make(Spec, options), 0);
            return projector.Model.ContextLength >= Model.Context.UsualLength && projector.Card == Projector?.Card
                && (!Model.IsRecurrent || projector.Model.RollsBack)
                ? plain with { Options = options, Model = projector.Model, Projector = projector, Head = head }
                : plain with { HeadRefusal = NoRoom };
        }
        catch (ModelLoadException fault)
        {
            return plain with { HeadRefusal = fault.NeededBytes > 0 ? NoRoom : fault.Message };
        }
    }

    private static ExpertPlan MakeDraft(ExpertSpec of, InferenceOptions options, ModelPlan target, string path)
    {
        var spec = of with
        {
            ModelPath = path,
            DraftModelPath = null,
            Adapters = [],
            ChatTemplate = null,
            GpuLayers = ExpertSpec.FittingLayers,
            ContextLength = target.Context.UsualLength,
        };
        options = options with { Threads = target.Lanes > 1 ? 1 : options.Threads, Neighbours = int.MaxValue };
        var plan = ModelPlan.Make(spec, options);
        var fault = plan.Header.Hashes.OrdinaryTokens != target.Header.Hashes.OrdinaryTokens ? "it has a different vocabulary; name a model of the same family"
            : plan.File.Length >= target.Header.WholeBytes ? "it is no smaller than the model"
            : plan.Embeddings.IsEncoder || target.Embeddings.IsEncoder ? "an encoder writes no text"
            : plan.Embeddings.OnlyEmbeds ? "it only embeds"
            : target.IsRecurrent && !target.CanRollBack ? "a recurrent model takes no drafts if it is deterministic or has sliding layers"
            : null;
        return fault is null
            ? new(spec, options, plan, null)
            : throw new ModelLoadException($"'{Path.GetFileName(path)}' cannot be the draft model of '{Path.GetFileName(of.ModelPath)}': {fault}.");
    }
}
