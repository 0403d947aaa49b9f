using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Inference.Experts;
using Mesh.Platform.Power;
using Mesh.Runner.Experts;
using Mesh.Splitting.StageFiles;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageHosting;

/// <summary>The stages of this process, at most one for each expert: on a worker as on a joined machine.</summary>
/// <param name="say">Gets what happens, a line each, for people.</param>
public sealed class StageRunner(
    string host, Action<string> say, WholeModels models, StageStore store, IExpertLoader loader, MemoryBudget budget, IHardwareSource hardware, TimeProvider time)
    : BackgroundService
{
    public const int MaxKept = 16;
    private static readonly TimeSpan SweepInterval = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<ExpertId, RunningStage> _stages = [];
    private readonly SemaphoreSlim _loads = new(1);

    public string Host => host;

    /// <summary>What the mesh cannot free for a stage.</summary>
    public long KeptBytes => models.AreKept ? budget.ModelBytes : 0;

    public IReadOnlyList<RunningStage> All
    {
        get
        {
            lock (_gate)
                return [.. _stages.Values];
        }
    }

    public static string NameOf(ExpertId expert, LayerRange layers) =>
        layers.Count == 1 ? $"layer {layers.First} of {expert}" : $"layers {layers.First}-{layers.End - 1} of {expert}";

    public async Task<HostRoom> RoomAsync(ExpertId expert, CancellationToken cancellationToken)
    {
        var memory = budget.With(await hardware.Found.WaitAsync(cancellationToken));
        var limit = loader.ExpertBudget > 0 ? loader.ExpertBudget : long.MaxValue;
        var bytes = Math.Clamp(memory.BudgetBytes - KeptBytes, 0, limit);
        var kept = All.Select(stage => stage.File).Where(file => file.Expert == expert).Concat(store.FilesOf(expert)).Select(file => file.Layers);
        return new(bytes, Math.Min(budget.FreeForStage(expert, models.Evict is not null), bytes), Math.Min(memory.GpuBytes, bytes),
            Math.Min(loader.Options?.Threads ?? int.MaxValue, Environment.ProcessorCount), store.RoomFor(expert), [.. kept.Distinct().Take(MaxKept)]);
    }

    public async Task ReceiveAsync(StageCall call, CancellationToken cancellationToken)
    {
        var (told, toldAt) = (-1L, 0L);
        using var awake = KeepAwake.Shared.Hold();
        await new StageReceiver(call, store, Report, time).RunAsync(cancellationToken);

        void Report(FileOffer offer, long done)
        {
            var tenth = done * 10 / offer.DataBytes;
            if (told >= 0 && (tenth == told || time.GetElapsedTime(toldAt).TotalSeconds < 2))
                return;
            (told, toldAt) = (tenth, time.GetTimestamp());
            say($"Fetching {NameOf(offer.Order.Expert, offer.Order.Layers)}: {done * 100 / offer.DataBytes} % of {Sizes.Of(offer.DataBytes)}.");
        }
    }

    /// <summary>The expert's earlier stage runs on if the file or the memory is missing.</summary>
    public async Task<RunningStage> LoadAsync(StageOrder order, CancellationToken cancellationToken)
    {
        budget.With(await hardware.Found.WaitAsync(cancellationToken));
        await _loads.WaitAsync(cancellationToken);
        try
        {
            var stage = await ReplaceAsync(order, store.Of(order), cancellationToken);
            store.DeleteOlder(stage.File);
            var device = stage.Card.Offload is { GpuLayers: > 0 } offload ? offload.Device + (offload.IsWhole ? "" : " and the CPU") : "the CPU";
            say($"Running {NameOf(order.Expert, order.Layers)} on {device}.");
            return stage;
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            say($"Failed to load {NameOf(order.Expert, order.Layers)}. {fault.Message}");
            throw;
        }
        finally
        {
            _loads.Release();
        }
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(All.Select(stage => stage.DropAsync())).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await base.StopAsync(cancellationToken);
    }

    /// <summary>Not at the start: a machine that was off for a month may get its stage back.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(SweepInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            foreach (var stage in All.Where(stage => (time.GetUtcNow().UtcDateTime - stage.File.Used).TotalDays > 1))
                stage.File.Touch(time);
            store.DeleteUnused();
        }
    }

    private async Task<RunningStage> ReplaceAsync(StageOrder order, StoredStage file, CancellationToken cancellationToken)
    {
        if (!file.IsComplete)
            throw new IOException("The stage's file is incomplete, or has changed since it was fetched.");
        var old = Hold(order);
        FileStream? open = null;
        var awake = KeepAwake.Shared.Hold();
        try
        {
            await (old?.DropAsync() ?? Task.CompletedTask);
            open = new(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            await (models.Evict?.Invoke(cancellationToken) ?? Task.CompletedTask);
            var expert = await OpenAsync(order, file, cancellationToken);
            var stage = new RunningStage(host, file, open, expert, freed => OnFreed(freed, awake), time);
            // Its worker then builds the chain anew, as after any lost stage.
            _ = expert.Broken.ContinueWith(_ => stage.DropAsync(), TaskScheduler.Default);
            lock (_gate)
                return _stages[order.Expert] = stage;
        }
        catch
        {
            awake.Dispose();
            budget.FreeStage(order.Expert);
            await (open?.DisposeAsync() ?? default);
            // The disk may have damaged it without changing its date.
            if (!cancellationToken.IsCancellationRequested)
                file.Unseal();
            throw;
        }
    }

    /// <returns>The earlier stage. Its memory passes to the new one, so that no model takes it in between.</returns>
    private RunningStage? Hold(StageOrder order)
    {
        // The loader checks the other settings.
        if (order is not { MemoryBytes: > 0, Threads: null or > 0 })
            throw new InvalidDataException("The stage's settings are invalid.");
        if (loader.ExpertBudget > 0 && order.MemoryBytes > loader.ExpertBudget)
            throw new ExpertRefusedException($"It needs {Sizes.Of(order.MemoryBytes)} of memory, but Mesh__Inference__MemoryBudget is {Sizes.Of(loader.ExpertBudget)}.");
        lock (_gate)
        {
            if (budget.HoldStage(order.Expert, order.MemoryBytes, models.Evict is not null) is { } shortage)
                throw new ExpertRefusedException(shortage);
            _stages.Remove(order.Expert, out var old);
            return old;
        }
    }

    private Task<LlamaExpert> OpenAsync(StageOrder order, StoredStage file, CancellationToken cancellationToken) => loader.LoadStageAsync(
        new()
        {
            Id = order.Expert,
            ModelPath = file.Path,
            ContextLength = order.ContextLength,
            GpuLayers = order.GpuLayers,
            Threads = order.Threads,
            DraftModelPath = order.DraftModelPath,
        },
        (loader.Options ?? new()) with
        {
            MemoryBudget = order.MemoryBytes,
            MaxContext = order.ContextLength,
            CacheType = order.CacheType,
            BatchTokens = order.BatchTokens,
            Deterministic = order.Deterministic,
        },
        cancellationToken);

    private void OnFreed(RunningStage stage, IDisposable awake)
    {
        awake.Dispose();
        var expert = stage.File.Expert;
        lock (_gate)
            if (_stages.GetValueOrDefault(expert) == stage && _stages.Remove(expert))
                budget.FreeStage(expert);
        say($"Freed {NameOf(expert, stage.File.Layers)}.");
    }
}

/// <summary>What becomes of a host's loaded models when a stage needs their memory. On a worker the router decides that.</summary>
/// <param name="AreKept">The machine's owner has named them, so they stay.</param>
/// <param name="Evict">Unloads them until the budget holds.</param>
public sealed record WholeModels(bool AreKept = false, Func<CancellationToken, Task>? Evict = null);
