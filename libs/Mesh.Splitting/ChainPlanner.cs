using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Inference;
using Mesh.Inference.Chains;
using Mesh.Inference.Loading;
using Mesh.Inference.Splitting;
using Mesh.Runner.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

internal sealed record Assignment(IStageHost Host, StageOrder Order, StageFile File)
{
    public ChainStage Described => new(Host.Name, Host.IsJoined, Order.Layers, Order.MemoryBytes);
}

/// <param name="Shortage">Why it cannot be loaded now, although the budgets are enough; null: it can.</param>
internal sealed record ChainPlan(IReadOnlyList<Assignment> Stages, ModelCard Card, string? Shortage = null)
{
    public Chain Described => new([.. Stages.Select(stage => stage.Described)]);

    public static string Describe(Download files) => $"Sending layers to their machines: {Sizes.Of(files.Done)} of {Sizes.Of(files.Total)}";
}

/// <summary>Makes the plans of one expert, for the hosts that are there at the time.</summary>
internal sealed class ChainPlanner
{
    private const int MinContext = 2048;

    /// <summary>The rows of a narrower model take under 4 KiB as they are, so nothing is gained by rounding them.</summary>
    private const int MinRoundedWidth = 1024;

    private const long AnyBudget = 1L << 50;

    private readonly ExpertSpec _spec;
    private readonly InferenceOptions _options;
    private readonly HostSurvey _survey;
    private readonly SplitModel _model;
    private readonly ModelCard _whole;
    private readonly long _draftBytes;

    /// <exception cref="SplitRefusedException">No number of machines could run it.</exception>
    public ChainPlanner(ExpertSpec spec, InferenceOptions options, HostSurvey survey)
    {
        CheckAdapters(spec);
        (_spec, _survey) = (spec, survey);
        _options = options with { MemoryBudget = AnyBudget, BatchTokens = Math.Min(options.PlannedBatch(), StageChain.MaxBatchTokens) };
        _options = _options with { HeadRefusal = "The model is split." };
        try
        {
            _model = SplitModel.Open(spec.ModelPath);
        }
        catch (ModelLoadException fault)
        {
            throw new SplitRefusedException(fault.Message);
        }
        var plain = spec with { ProjectorPath = null, GpuLayers = 0 };
        var card = LlamaModel.Inspect(plain, _options);
        // Its stages cannot take a draft back.
        if (card.IsRecurrent)
            card = LlamaModel.Inspect(plain = plain with { DraftModelPath = null }, _options) with { RollsBack = false };
        _draftBytes = card.MemoryBytes - LlamaModel.Inspect(plain with { DraftModelPath = null }, _options).MemoryBytes;
        _whole = card with
        {
            WholeBytes = LeastBytes(plain) + _draftBytes,
            MemoryBytes = 0,
            ReservedTokens = 0,
            BytesPerToken = 0,
            MaxCredit = 0,
            ProjectorRefusal = spec.ProjectorPath is null ? null : "A model that is split over several machines reads no images.",
        };
    }

    public ExpertId Expert => _spec.Id;

    public RowFormat Rows => new(_model.Width, IsExact: _options.Deterministic || _model.Width < MinRoundedWidth);

    public static void CheckAdapters(ExpertSpec spec)
    {
        if (spec.Adapters.Count > 0)
            throw new SplitRefusedException("A model with adapters cannot be split over several machines. Merge them into its file first.");
    }

    /// <param name="faults">See <see cref="HostSurvey.FaultsOf"/>.</param>
    public static SplitRefusedException Missing(long bytes, string faults) => new(
        $"{faults}To split it over your own machines, {Sizes.Of(bytes)} of memory is missing. `mesh invite --name NAME --own` adds a machine.", bytes);

    /// <param name="context">Of the chain that this one replaces. It is kept if the hosts allow.</param>
    /// <exception cref="SplitRefusedException">The budgets are not enough.</exception>
    public async Task<ChainPlan> PlanAsync(int? context, CancellationToken cancellationToken)
    {
        var all = await _survey.AskAsync(Expert, cancellationToken);
        // A stage there would push the whole model out of that machine's memory.
        var byHasWhole = all.ToLookup(found => _spec.Stages is null && found.Host.Models.Any(IsSameModel));
        var (hosts, least) = (byHasWhole[false].ToList(), Math.Min(MinContext, _whole.ContextLength));
        if (context is { } same && Make(hosts, room => room.FreeBytes, same, same, out _) is { } kept)
            return kept;
        if (Make(hosts, room => room.FreeBytes, least, _whole.ContextLength, out var used) is { } free)
            return free;
        if (Make(hosts, room => room.Bytes, least, _whole.ContextLength, out var missing) is { } later)
            return later with { Shortage = $"{_survey.FaultsOf(Expert)}Its stages need {Sizes.Of(used)} of memory that other models are using." };
        if (_spec.Stages is { } stages && stages > hosts.Count)
            throw TooFewMachines(stages, hosts.Count, missing);
        return byHasWhole[true].FirstOrDefault().Host is { } holder
            ? new([], _whole, $"It runs whole on the machine '{holder.Name}'.")
            : throw Missing(missing, _survey.FaultsOf(Expert));
    }

    /// <summary>It still names bytes, because they mark a model that waits for machines.</summary>
    private SplitRefusedException TooFewMachines(int stages, int hosts, long bytes)
    {
        var lack = stages - hosts > 1 ? $"{stages - hosts} machines are missing"
            : $"{(hosts == 1 ? "a second" : "one")} machine is missing, with at least {Sizes.Of(bytes)} for models";
        return new(
            $"{_survey.FaultsOf(Expert)}It is set to be split over {stages} machines, but {lack}. "
            + "Add one with `mesh invite --name NAME --own`, or remove its setting 'split'.", bytes);
    }

    private bool IsSameModel(ModelCard other) =>
        (other.Parameters, other.Weights?.Bytes, other.TokenizerFile) == (_whole.Parameters, _whole.Weights!.Bytes, _whole.TokenizerFile);

    /// <summary>What the whole model needs with its shortest context.</summary>
    private long LeastBytes(ExpertSpec spec)
    {
        try
        {
            return LlamaModel.Inspect(spec, _options with { MemoryBudget = 1 }).MemoryBytes;
        }
        catch (ModelLoadException fault) when (fault.NeededBytes > 0)
        {
            return fault.NeededBytes;
        }
    }

    /// <returns>Null: these hosts cannot hold it.</returns>
    private ChainPlan? Make(List<(IStageHost Host, HostRoom Room)> hosts, Func<HostRoom, long> bytesOf, int minTokens, int maxTokens, out long missingBytes)
    {
        // The draft model is on this worker's disk, and runs beside the last stage.
        var (plan, draftBytes) = (Plan(_draftBytes), _draftBytes);
        if (draftBytes > 0 && plan.Stages is not [.., { Room.IsLocal: true }])
            (plan, draftBytes) = (Plan(0), 0);
        missingBytes = plan.MissingBytes;
        if (plan.Stages.Count == 0)
            return null;
        var stages = plan.Stages.Select(Assign).ToList();
        return new(stages, _whole with
        {
            MemoryBytes = stages.Where(stage => !stage.Host.IsJoined).Sum(stage => stage.Order.MemoryBytes),
            ContextLength = plan.ContextLength,
            ContextLimit = plan.ContextLength < _whole.ContextLength ? ContextLimit.Memory : _whole.ContextLimit,
            DraftCost = draftBytes > 0 ? _whole.DraftCost : 0,
        });

        SplitPlan Plan(long beside)
        {
            var rooms = hosts.ConvertAll(found => RoomOf(found.Host, found.Room, Math.Max(0, bytesOf(found.Room) - (found.Host.IsJoined ? 0 : beside))));
            var made = SplitPlan.Make(_model, rooms, _spec.Stages ?? 1, minTokens, maxTokens, _options);
            // A stage needs a little less than the whole model. That is no reason to run it as one here, without images and embeddings.
            return made.Stages is [{ Room.IsLocal: true }] ? SplitPlan.Make(_model, rooms, minStages: 2, minTokens, maxTokens, _options) : made;
        }

        Assignment Assign(PlannedStage stage)
        {
            var (file, beside) = (_model.FileOf(stage.Layers), stage.Room.IsLocal ? draftBytes : 0);
            var order = new StageOrder(
                Expert, file.Id, stage.Layers, stage.MemoryBytes + beside, plan.ContextLength,
                _options.CacheType ?? "f16", _options.PlannedBatch(), _options.Deterministic)
            {
                // A number of layers is meant for one machine.
                GpuLayers = _spec.GpuLayers == 0 ? 0 : ExpertSpec.FittingLayers,
                Threads = _spec.Threads,
                DraftModelPath = beside > 0 ? _spec.DraftModelPath : null,
            };
            return new(hosts.Find(found => found.Host.Name == stage.Room.Host && found.Host.IsJoined != stage.Room.IsLocal).Host, order, file);
        }
    }

    private StageRoom RoomOf(IStageHost host, HostRoom room, long bytes) =>
        new(host.Name, bytes, _spec.GpuLayers == 0 ? 0 : Math.Min(bytes, room.GpuBytes), Math.Max(1, room.Cores))
        {
            IsLocal = !host.IsJoined,
            DiskBytes = room.DiskBytes,
            Kept = room.Kept,
        };
}
