using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference;

/// <summary>
/// A model's weights in memory, of which a process has one copy for each file, and what takes time to find out about them. The first expert opened on it shows
/// that it runs; those after it take milliseconds. Without an open expert it holds no K/V cache. Weights that are mapped from the file are shared with every
/// process that maps it too.
/// Dispose it after the experts that were opened on it.
/// </summary>
public sealed class LlamaModel : IDisposable
{
    private readonly SharedWeights _weights;
    private int _disposed;

    private LlamaModel(ExpertSpec spec, ModelPlan plan, InferenceOptions options, ILogger logger, Func<float, bool> progress)
    {
        (Spec, Plan, Options) = (spec, plan, options);
        LlamaLibrary.EnsureLoaded();
        LlamaLog.Logger = logger;
        _weights = SharedWeights.Take(spec.ModelPath, spec.GpuLayers, progress);
        try
        {
            if (!Weights.HasDecoder)
                throw new ModelLoadException($"A model of architecture '{plan.Facts.Architecture}' does not generate text.");
            TokenizerFingerprint = Tokenizer.TokenizerFingerprint.Compute(plan.File);
            OrdinaryTokens = Tokenizer.TokenizerFingerprint.OfOrdinaryTokens(plan.File);
            PromptFormat = Tokenizer.TokenizerFingerprint.OfPrompts(plan.File, TokenizerFingerprint, spec.ChatTemplate);
            Draft = LoadDraft(logger, progress);
        }
        catch
        {
            _weights.Dispose();
            throw;
        }
    }

    public ExpertSpec Spec { get; }

    /// <summary>Of the weights.</summary>
    public long Bytes => Plan.File.Length;

    internal ModelPlan Plan { get; }

    internal InferenceOptions Options { get; }

    internal ModelHandle Weights => _weights.Model;

    internal string TokenizerFingerprint { get; }

    internal string OrdinaryTokens { get; }

    internal string? PromptFormat { get; }

    /// <summary>See <see cref="ExpertSpec.DraftModelPath"/>.</summary>
    internal LlamaModel? Draft { get; }

    /// <summary>Null until an expert has been opened.</summary>
    internal Speed? Speed { get; set; }

    /// <param name="progress">Share of the file loaded, 0 to 1; called on another thread.</param>
    /// <exception cref="ModelLoadException">It cannot run here; the message says why.</exception>
    /// <exception cref="OperationCanceledException">Loading was cancelled.</exception>
    public static Task<LlamaModel> LoadAsync(
        ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress = null, CancellationToken cancellationToken = default) =>
        OnThreadOfItsOwn(() => Load(spec, options, logger, progress, cancellationToken), cancellationToken);

    /// <summary>An expert that uses these weights and leaves them here when it is disposed.</summary>
    /// <param name="isTrial">It is only tried: it takes no place of another one of its name among the phases.</param>
    /// <exception cref="ModelLoadException">There is no memory for its cache, or the model does not run.</exception>
    public Task<LlamaExpert> OpenAsync(ILogger logger, bool isTrial = false, CancellationToken cancellationToken = default) =>
        OnThreadOfItsOwn(() => new LlamaExpert(this, logger, ownsModel: false, joins: !isTrial), cancellationToken);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        Draft?.Dispose();
        _weights.Dispose();
    }

    internal static LlamaModel Load(ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress, CancellationToken cancellationToken)
    {
        var plan = ModelPlan.Make(spec, options);
        // The cache lies where the layers do.
        if (spec.GpuLayers != 0 && plan.Context.Length > plan.Context.Reserved && GpuDevices.UsableBytes() is { } gpu)
            plan = ModelPlan.Make(spec, options with { SpareBytes = Math.Min(options.SpareBytes ?? long.MaxValue, gpu / options.Neighbours - plan.File.Length) });
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            return new(spec, plan, options, logger, share =>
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

    /// <exception cref="ModelLoadException">It cannot draft for this model; the message says why.</exception>
    private LlamaModel? LoadDraft(ILogger logger, Func<float, bool> progress)
    {
        if (Spec.DraftModelPath is not { } path)
            return null;
        var spec = Spec with { ModelPath = path, DraftModelPath = null, Adapters = [], ChatTemplate = null, ContextLength = Plan.Context.Reserved };
        var options = Options with { Threads = Plan.Lanes > 1 ? 1 : Options.Threads, Neighbours = int.MaxValue };
        var plan = ModelPlan.Make(spec, options);
        var fault = Tokenizer.TokenizerFingerprint.OfOrdinaryTokens(plan.File) != OrdinaryTokens ? "it has a different vocabulary; name a model of the same family"
            : plan.File.Length >= Bytes ? "it is no smaller than the model"
            : plan.Embeddings.IsEncoder || Plan.Embeddings.IsEncoder ? "an encoder writes no text"
            : plan.StateBytes > 0 || Plan.StateBytes > 0 ? "a model with recurrent layers cannot take back a draft"
            : null;
        return fault is null
            ? new(spec, plan, options, logger, _ => progress(1))
            : throw new ModelLoadException($"'{Path.GetFileName(path)}' cannot be the draft model of '{Path.GetFileName(Spec.ModelPath)}': {fault}.");
    }
}
