using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Experts;

/// <summary>Loads an expert with as many layers on GPUs as work. After a failure it tries without its head, then fewer, and in the end the CPU.</summary>
internal static partial class GpuFallback
{
    /// <summary>The limit for the first token on a GPU. The wait is long because a driver may compile the kernels first.</summary>
    public static readonly TimeSpan WarmUpTimeout = TimeSpan.FromMinutes(10);

    /// <summary>After this, the program that took the GPU's memory may be gone.</summary>
    private static readonly TimeSpan SetbackTime = TimeSpan.FromHours(1);

    /// <summary>The models that broke on a GPU, by the id of their weights.</summary>
    private static readonly ConcurrentDictionary<string, (LayerWish Next, int Layers, DateTimeOffset Until)> Setbacks = [];

    /// <summary>The next loads of this model get fewer layers.</summary>
    public static void OnBroken(LlamaModel model)
    {
        if (model.Gpu.Layers > 0)
            Setbacks[model.Plan.Header.Weights.Id] = (model.Gpu.Fewer, model.Gpu.Layers, model.Options.Time.GetUtcNow() + SetbackTime);
    }

    /// <inheritdoc cref="LlamaExpert.LoadAsync"/>
    public static async Task<LlamaExpert> LoadAsync(ExpertSpec spec, InferenceOptions options, ILogger logger, IProgress<float>? progress, CancellationToken cancellationToken)
    {
        var plan = await LlamaModel.OnThreadOfItsOwn(() => Plan(spec, options), cancellationToken);
        using var work = plan.Wish.Max > 0 ? plan.Crashes?.Enter() ?? default : default;
        for (var (wish, reason) = FirstWish(plan); ;)
        {
            var attempt = new GpuLoad(plan, wish, reason);
            try
            {
                var model = await LlamaModel.OnThreadOfItsOwn(() => LlamaModel.Load(plan, attempt, logger, progress, cancellationToken), cancellationToken);
                var opening = LlamaModel.OnThreadOfItsOwn(() => new LlamaExpert(model, logger, ownsModel: true), CancellationToken.None);
                var expert = attempt.Layers == 0 ? await opening : await WithinAsync(opening, options.Time);
                if (expert.Card.Offload is { Reason: { } why } offload)
                    Report(logger, Path.GetFileName(spec.ModelPath), offload, why);
                ReportPlan(logger, Path.GetFileName(spec.ModelPath), model.Plan, options.For(spec), model.Weights.Window);
                return expert;
            }
            catch (ModelLoadException fault) when (plan.Head is not null || plan.LoadsHeadLayer)
            {
                plan = ExpertPlan.Make(spec, options with { HeadRefusal = fault.Message });
            }
            catch (ModelLoadException fault) when (attempt.Layers > 0)
            {
                (wish, reason) = (attempt.Fewer, $"Loading with {attempt.Layers} layers on the GPU failed: {fault.Message}");
            }
            catch (TimeoutException)
            {
                (wish, reason) = (LayerWish.Cpu, $"The GPU did not compute one token within {WarmUpTimeout.TotalMinutes} minutes. Check its driver.");
                GpuDevices.TurnOff(reason, isMissed: true);
            }
        }
    }

    /// <summary>A call to a GPU cannot be cancelled. The expert is freed if it ever returns.</summary>
    /// <exception cref="TimeoutException">Opening took longer than <see cref="WarmUpTimeout"/>.</exception>
    internal static async Task<LlamaExpert> WithinAsync(Task<LlamaExpert> opening, TimeProvider time)
    {
        try
        {
            return await opening.WaitAsync(WarmUpTimeout, time);
        }
        catch (TimeoutException)
        {
            _ = opening.ContinueWith(late => late.Result.DisposeAsync().AsTask(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            throw;
        }
    }

    /// <summary>A head gains less than the model loses when it no longer fits the GPU as a whole.</summary>
    private static ExpertPlan Plan(ExpertSpec spec, InferenceOptions options)
    {
        var plan = ExpertPlan.Make(spec, options);
        if (plan.Head is null || plan.Wish.Max == 0)
            return plan;
        using var gpu = new GpuLoad(plan, plan.Wish, null);
        var room = gpu.Memory.InTurn(() => gpu.Memory.Room().Sum());
        var plain = ExpertPlan.Make(spec, options with { HeadRefusal = "The GPU has no room for it." });
        return plain.Card.GpuBytes <= room && room < plan.Card.GpuBytes ? plain : plan;
    }

    private static (LayerWish, string?) FirstWish(ExpertPlan plan) =>
        Setbacks.TryGetValue(plan.Model.Header.Weights.Id, out var setback)
        && plan.Options.Time.GetUtcNow() < setback.Until && setback.Next.Max < plan.Wish.Max
            ? (setback.Next, $"Decodes failed with {setback.Layers} layers on the GPU.")
            : (plan.Wish, plan.CpuReason);

    private static void Report(ILogger logger, string model, Offload offload, string reason)
    {
        if (offload.GpuLayers == 0)
            LogCpu(logger, model, reason);
        else
            LogFewer(logger, model, offload.GpuLayers, offload.Layers, reason);
    }

    /// <param name="window">The sliding window that llama.cpp uses.</param>
    private static void ReportPlan(ILogger logger, string model, ModelPlan plan, InferenceOptions options, int window)
    {
        if (options.CacheType is null && plan.KvType != CacheShape.F16)
            LogSmallCache(logger, model);
        else if (plan.KvType != CacheShape.TypeOf(options.CacheType) && plan.Cache.CellBytes + plan.Cache.SlidingBytes > 0)
            LogPrecise(logger, model, options.CacheType!);
        if (plan.Cache.Window > 0 && plan.Cache.Window != window)
            LogOtherWindow(logger, model, plan.Cache.Window, window);
    }

    [LoggerMessage(EventId = 39, Level = LogLevel.Information,
        Message = "{Model} gets a q8_0 cache, so that longer conversations fit on the GPU. Mesh__Inference__CacheType=f16 turns that off.")]
    private static partial void LogSmallCache(ILogger logger, string model);

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning, Message = "{Model} keeps an f16 cache: llama.cpp cannot store its attention heads as {CacheType}.")]
    private static partial void LogPrecise(ILogger logger, string model, string cacheType);

    [LoggerMessage(EventId = 31, Level = LogLevel.Warning,
        Message = "{Model} may take more memory than planned: its header has a sliding window of {Planned} tokens, and llama.cpp uses {Window}.")]
    private static partial void LogOtherWindow(ILogger logger, string model, int planned, int window);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "{Model} runs on the CPU. {Reason}")]
    private static partial void LogCpu(ILogger logger, string model, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Warning, Message = "{Model} has {GpuLayers} of {Layers} layers on the GPU. {Reason}")]
    private static partial void LogFewer(ILogger logger, string model, int gpuLayers, int layers, string reason);
}
