using Mesh.Contracts.Experts;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;
using Mesh.Platform.Catalog;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Loading;

/// <summary>
/// A model's weights in memory, of which a process has one copy for each file, and what takes time to find out about them. The first expert opened on it shows
/// that it runs; those after it take milliseconds. Without an open expert it holds no KV cache. Weights that are mapped from the file are shared with every
/// process that maps it too.
/// Dispose it after the experts that were opened on it.
/// </summary>
public sealed class LlamaModel : IDisposable
{
    private readonly SharedWeights _weights;
    private readonly GpuLoad _gpu;
    private int _disposed;

    private LlamaModel(ExpertPlan plan, GpuLoad gpu, ILogger logger, Func<float, bool> progress)
    {
        (Spec, Plan, Options, _gpu) = (plan.Spec, plan.Model, plan.Options, gpu);
        try
        {
            LlamaLibrary.EnsureLoaded();
            LlamaLog.Logger = logger;
            var kernels = KernelChoice.For(Spec.ModelPath, Options.Kernels);
            _weights = SharedWeights.Take(Spec.ModelPath, Plan.File, kernels, gpu, plan.LoadsHeadLayer, Plan.Rope, progress);
            if (!Weights.HasDecoder)
                throw new ModelLoadException($"A model of architecture '{Plan.Facts.Architecture}' does not generate text.");
            if (FileStamp.Of(Spec.ModelPath).Id != Plan.Header.Weights.Id)
                throw new ModelLoadException($"'{Path.GetFileName(Spec.ModelPath)}' changed while it was being loaded.");
            if (Weights.IsOnGpu)
                Weights.Crashes ??= plan.Crashes;
            Draft = plan.Draft is { } draft ? new(draft, new(draft, gpu.Layers > 0 ? draft.Wish : LayerWish.Cpu, null), logger, _ => progress(1)) : null;
            if (plan.Head is { } head)
                Plan = Plan with { Head = new(head, Weights, _weights.Split, Spec.Id.Value, logger) };
            else if (plan.HeadRefusal is { } reason)
                HeadModel.LogUnused(logger, Spec.Id.Value, reason);
        }
        catch
        {
            _weights?.Dispose();
            gpu.Dispose();
            throw;
        }
        Plan = Plan with { GpuCache = gpu.Cache };
        var offload = gpu.Describe();
        // The CPU then only looks up the input, and threads that wait for that take cores from others.
        if (offload.IsWhole && Plan.SharesCores)
            Plan = Plan with { Threads = 1, SharesCores = false };
        Card = plan.Card with
        {
            Threads = Math.Max(Plan.Lanes, Plan.Threads),
            Kernels = offload.IsWhole ? null : Weights.Kernels.Name,
            Offload = offload with { GpuBytes = offload.GpuBytes + (Draft?.Card.Offload!.GpuBytes ?? 0) },
        };
    }

    public ExpertSpec Spec { get; }

    /// <summary>The size of the weights.</summary>
    public long Bytes => Plan.Header.LoadedBytes;

    internal ModelPlan Plan { get; }

    internal InferenceOptions Options { get; }

    internal GpuLoad Gpu => _gpu;

    internal ModelHandle Weights => _weights.Model;

    /// <summary>The card of its experts, without speeds.</summary>
    internal ModelCard Card { get; }

    /// <summary>See <see cref="ExpertSpec.DraftModelPath"/>.</summary>
    internal LlamaModel? Draft { get; }

    /// <summary>Null until an expert has been opened.</summary>
    internal Speed? Speed { get; set; }

    /// <summary>The card that the expert will have, without speeds. Only headers are read.</summary>
    /// <exception cref="ModelLoadException">The model cannot run here; the message says why.</exception>
    public static ModelCard Inspect(ExpertSpec spec, InferenceOptions options) => ExpertPlan.Make(spec, options).Card;

    /// <summary>Whether the file has only some layers of a split model.</summary>
    /// <exception cref="ModelLoadException">The file is missing, or no model.</exception>
    public static bool IsStage(string path, InferenceOptions options) => ModelHeader.Of(path, options.Time).Stage is not null;

    /// <param name="progress">Share of the file loaded, 0 to 1; called on another thread.</param>
    /// <exception cref="ModelLoadException">The model cannot run here; the message says why.</exception>
    /// <exception cref="OperationCanceledException">Loading was cancelled.</exception>
    public static Task<LlamaModel> LoadAsync(
        ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress = null, CancellationToken cancellationToken = default) =>
        OnThreadOfItsOwn(() => Load(spec, options, logger, progress, cancellationToken), cancellationToken);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        Draft?.Dispose();
        Plan.Head?.Dispose();
        _weights.Dispose();
        _gpu.Dispose();
    }

    internal static LlamaModel Load(ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress, CancellationToken cancellationToken)
    {
        var plan = ExpertPlan.Make(spec, options);
        return Load(plan, new(plan, plan.Wish, plan.CpuReason), logger, progress, cancellationToken);
    }

    /// <param name="gpu">Disposed with the model.</param>
    internal static LlamaModel Load(ExpertPlan plan, GpuLoad gpu, ILogger logger, IProgress<float>? progress, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var turn = gpu.Memory.BeginLoad(cancellationToken);
        try
        {
            return new(plan, gpu, logger, share =>
            {
                progress?.Report(share);
                return !cancellationToken.IsCancellationRequested;
            });
        }
        catch (ModelLoadException) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellationToken);
        }
    }

    internal static Task<T> OnThreadOfItsOwn<T>(Func<T> work, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(work, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
