using System.Collections.Concurrent;
using Mesh.Chat;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Windows;
using Mesh.Platform.Catalog;
using Mesh.Platform.Labs;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Runner.Experts;

/// <summary>Loads GGUF models with llama.cpp. Section <c>Mesh:Inference</c>, and <c>Mesh:Phases</c> where batches may wait; experts share the cores by need unless it says otherwise.</summary>
public sealed class LlamaExpertLoader : IExpertLoader, IDisposable
{
    private readonly ILoggerFactory _loggers;
    private readonly InferenceOptions _options;
    private readonly LoadMarkers _markers;
    private readonly PromptCacheDefaults _cache;
    private readonly PromptDeleter _deleter;
    private readonly OwnMachineCheck? _isOwn;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<ExpertId, Prepared> _prepared = [];

    /// <exception cref="ArgumentException">The options of <c>Mesh:Phases</c> are out of range; the message lists every fault.</exception>
    public LlamaExpertLoader(
        IConfiguration configuration, IHostEnvironment environment, ILoggerFactory loggers, OwnMachineCheck? isOwn = null, TimeProvider? time = null)
    {
        var catalogue = Catalogue(configuration, environment.ContentRootPath);
        var data = configuration[PathSettings.Data] is { Length: > 0 } given ? Path.GetFullPath(given, environment.ContentRootPath) : null;
        (_loggers, _markers) = (loggers, new(data is null ? null : Path.Combine(data, "loading")));
        (_cache, _isOwn, _time) = (new(configuration.GetSection("Mesh:Inference"), data, isOwn), isOwn, time ?? TimeProvider.System);
        _deleter = new(() => Options, _time);
        _options = (configuration.GetSection("Mesh:Inference").Get<InferenceOptions>() ?? new()) with
        {
            Neighbours = Math.Max(1, catalogue.Count),
            MachineBytes = SystemMemory.Here.Bytes,
            EncoderProgram = HardwareSearch.Probe,
            Forms = static (tokenizer, form) => AnswerConstraint.Read(tokenizer, form).Begin,
            HeadRefusal = configuration["Mesh:Ensemble:Speculation"] == "0" ? "Mesh__Ensemble__Speculation is 0." : null,
            // Several machines may share the data folder.
            GpuFolder = data is null ? null : Path.Combine(data, "gpu", Environment.MachineName),
        };
        if (_options.BatchWindow != WindowPolicy.AtOnce)
            _options = _options with { Phases = Lab.Experiments.Create<IWindowLab>().StartPhases(configuration) };
    }

    private sealed record Prepared(LlamaModel Model, FileStamp File);

    public long ExpertBudget => _options.MemoryBudget;

    public InferenceOptions Options => _cache.Apply(_options);

    public ModelCard Inspect(ExpertSpec spec, long mostBytes)
    {
        _markers.Check(spec);
        var options = OptionsFor(mostBytes);
        if (LlamaModel.IsStage(spec.ModelPath, options))
            throw new ExpertRefusedException("This file is a stage of a split model. Name the model's own file.");
        try
        {
            return LlamaModel.Inspect(spec, options);
        }
        catch (ModelLoadException fault) when (fault.NeededBytes > 0 && options.MemoryBudget == mostBytes)
        {
            throw MemoryBudget.Exceeded(fault.NeededBytes, mostBytes);
        }
    }

    public async Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken)
    {
        if (Find(spec) is { } prepared)
            return BackendOf(await LlamaExpert.OpenAsync(prepared, LoggerOf(spec), cancellationToken: cancellationToken));
        var options = OptionsFor(mostBytes);
        // A second crash would refuse the model, although only its head may be damaged.
        if (_markers.HasCrashed(spec))
            options = options with { HeadRefusal = "The worker crashed during the last load." };
        // Crashes on a GPU are counted apart: they lead to the CPU, not to a refusal.
        return BackendOf(await (UsesGpu(spec, mostBytes) ? Load() : _markers.GuardAsync(spec, Load)));

        Task<LlamaExpert> Load() => LlamaExpert.LoadAsync(spec, options, LoggerOf(spec), progress, cancellationToken);
    }

    public async Task<LlamaExpert> LoadStageAsync(ExpertSpec spec, InferenceOptions options, CancellationToken cancellationToken)
    {
        return _deleter.Track(await (LlamaModel.Inspect(spec, options).GpuBytes > 0 ? Load() : _markers.GuardAsync(spec, Load)));

        Task<LlamaExpert> Load() => LlamaExpert.LoadAsync(spec, options, LoggerOf(spec), null, cancellationToken);
    }

    public async Task<long> PrepareAsync(ExpertSpec spec, long mostBytes, CancellationToken cancellationToken) =>
        spec is { Adapters.Count: 0, DraftModelPath: null }
        && LlamaModel.Inspect(spec, OptionsFor(mostBytes)) is { GpuBytes: 0, HasDraftHead: false }
            ? await _markers.GuardAsync(spec, () => KeepAsync(spec, mostBytes, cancellationToken))
            : 0;

    private bool UsesGpu(ExpertSpec spec, long mostBytes) => LlamaModel.Inspect(spec, OptionsFor(mostBytes)).GpuBytes > 0;

    private async Task<long> KeepAsync(ExpertSpec spec, long mostBytes, CancellationToken cancellationToken)
    {
        Forget(spec);
        var stamp = FileStamp.Of(spec);
        var model = await LlamaModel.LoadAsync(spec, OptionsFor(mostBytes), LoggerOf(spec), null, cancellationToken);
        try
        {
            await TryAsync(model, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            _prepared[spec.Id] = new(model, stamp);
            return model.Bytes;
        }
        catch
        {
            model.Dispose();
            throw;
        }
    }

    public bool IsPrepared(ExpertSpec spec) => Find(spec) is not null;

    public Task<int> DeletePromptsAsync(PromptDeletions deletions, CancellationToken cancellationToken) =>
        _deleter.DeleteAsync(deletions, cancellationToken);

    /// <summary>The weights go when the last expert's contexts let go of them.</summary>
    public void Forget(ExpertSpec spec)
    {
        if (_prepared.TryRemove(spec.Id, out var prepared))
            prepared.Model.Dispose();
    }

    public void Dispose() => (_options.Phases as IDisposable)?.Dispose();

    /// <summary>Shows that it runs and, in a process that has hosted nothing yet, has the code of a step compiled.</summary>
    private async Task TryAsync(LlamaModel model, CancellationToken cancellationToken)
    {
        await using var expert = await LlamaExpert.OpenAsync(model, LoggerOf(model.Spec), isTrial: true, cancellationToken);
        var (request, reply) = (new StepRequest(), new StepReply());
        request.Reset(SessionId.New(), 1, 0);
        request.Append([0]);
        await expert.StepAsync(request, reply, cancellationToken);
    }

    private LlamaModel? Find(ExpertSpec spec) =>
        _prepared.TryGetValue(spec.Id, out var prepared) && prepared.Model.Spec == spec && prepared.File == FileStamp.Of(spec)
        && ModelTuning.LoadAlike(prepared.Model.Spec.Tuning, spec.Tuning) ? prepared.Model : null;

    private InferenceOptions OptionsFor(long mostBytes) =>
        Options with { MemoryBudget = _options.MemoryBudget > 0 ? Math.Min(_options.MemoryBudget, mostBytes) : mostBytes };

    /// <summary>A machine that is lent to a mesh neither gives nor takes states, whatever that mesh asks.</summary>
    private Backend BackendOf(LlamaExpert expert) =>
        new(_deleter.Track(expert), expert.States is { } states && _isOwn?.Invoke() != false ? new(states, _time) : null);

    private ILogger LoggerOf(ExpertSpec spec) => _loggers.CreateLogger($"Mesh.Inference.{spec.Id}");

    private static IReadOnlyList<ExpertSpec> Catalogue(IConfiguration configuration, string baseDirectory)
    {
        try
        {
            return configuration["Mesh:Models"] is { Length: > 0 } models ? ModelCatalog.Read(models, baseDirectory) : [];
        }
        catch (CatalogException)
        {
            return [];
        }
    }

    private sealed class Backend(LlamaExpert expert, StateServer? states) : IExpertBackend
    {
        public ModelCard Card { get; } = expert.Card with { SharesStates = states is not null };

        public ExpertSpeed Speed => expert.Speed;

        public int ActiveSessions => expert.ActiveSessions;

        public bool IsStepping => expert.IsStepping;

        public long UsedBytes => expert.UsedBytes;

        public bool CacheInRam => expert.CacheInRam;

        public void WatchCache(Action onMoved) => expert.WatchCache(onMoved);

        public TimeSpan Stalled => expert.Stalled;

        public Task Broken => expert.Broken;

        public Alignment? Alignment => expert.Alignment;

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) =>
            request.State is null ? expert.StepAsync(request, reply, cancellationToken) : states!.StepAsync(request, reply, cancellationToken);

        public void Release(SessionId session) => expert.Release(session);

        public void Release(SessionId session, int length) => expert.Release(session, length);

        public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => expert.EmbedAsync(tokens, cancellationToken);

        public Task<float[]> EmbedRawAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => expert.EmbedRawAsync(tokens, cancellationToken);

        public Task<float[]> LastStateAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => expert.LastStateAsync(tokens, cancellationToken);

        public Task<float[][][]> StatesAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken) => expert.StatesAsync(texts, cancellationToken);

        public Task DrainAsync(CancellationToken cancellationToken) => expert.DrainAsync(cancellationToken);

        public ValueTask DisposeAsync() => expert.DisposeAsync();
    }
}
