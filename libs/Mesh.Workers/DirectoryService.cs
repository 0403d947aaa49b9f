using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;
using Mesh.Pools.Table;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>Runs the table of replicas, and gives the directory what lies outside this process: the catalogue, the store and the files' dates.</summary>
public sealed partial class DirectoryService(
    ExpertDirectory directory, ReplicaTable table, IOptions<RegistryOptions> options, IHostEnvironment environment, NodeSleep sleep, TimeProvider time,
    ILogger<DirectoryService> logger, IOwnMachine? machine = null, IMeshNode? node = null) : BackgroundService
{
    private static readonly TimeSpan StoreGrace = TimeSpan.FromMinutes(1), PollInterval = TimeSpan.FromSeconds(5), MaxRest = TimeSpan.FromMinutes(1);
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <exception cref="CatalogException">The catalogue cannot be read: the router does not start.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        var tokenizer = options.Value.Tokenizer is { Length: > 0 } file ? CardOfTokenizer(Path.GetFullPath(file, environment.ContentRootPath)) : null;
        var models = options.Value.Models;
        var catalogue = models.Length == 0 ? Catalogue.Empty : ModelName.IsOfWorkers(models) ? null : ModelCatalog.ReadAll(models, environment.ContentRootPath);
        await base.StartAsync(cancellationToken);
        await directory.OpenAsync(machine?.Catalogue ?? catalogue, tokenizer, cancellationToken).WaitAsync(cancellationToken);
        // Before the first load, which would otherwise run a model with other settings or on another machine than people voted for.
        if (node?.Configuration is { } voted && voted.Tunings.Count + voted.EnsembleVoters.Count > 0)
            await directory.TuneAsync(ModelVotes.Of(voted.Tunings, voted.EnsembleVoters, voted.Machines?.Select(m => m.Name)), cancellationToken)
                .WaitAsync(cancellationToken);
        _opened.SetResult();
    }

    /// <summary>If one of the two fails, the router stops.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Task[] parts = [table.RunAsync(stoppingToken), FollowAsync(stoppingToken)];
        if (await Task.WhenAny(parts) is { IsFaulted: true } failed)
            await failed;
        await Task.WhenAll(parts);
    }

    private static ModelCard CardOfTokenizer(string path)
    {
        using var tokenizer = ModelTokenizer.Load(path);
        return new()
        {
            Name = Path.GetFileName(path),
            ModelPath = path,
            TokenizerFingerprint = tokenizer.Fingerprint,
            Family = tokenizer.Family,
            PromptFormat = tokenizer.PromptFormat,
            VocabularySize = tokenizer.VocabularySize,
            ContextLength = 0,
            Parameters = 0,
            MemoryBytes = 0,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        };
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        await _opened.Task.WaitAsync(cancellationToken);
        var (started, isSaid) = (time.GetTimestamp(), false);
        await Backoff.UntilAsync(async () =>
        {
            var fault = await FindFaultAsync(directory.StartAsync(cancellationToken));
            // Router and sidecar start side by side: for a while that is nothing to tell.
            if (fault is not null && !isSaid && (isSaid = time.GetElapsedTime(started) > StoreGrace))
                LogNoStore(fault);
            return fault is null;
        }, options.Value.MaxRetryDelay, time, cancellationToken);
        while (true)
        {
            await sleep.Awake.WaitAsync(MaxRest, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(PollInterval, time, cancellationToken);
            // Experts that were added at run time have no watcher, and a network share tells none of a write.
            await directory.FollowFilesAsync(null, cancellationToken);
            await FindFaultAsync(directory.FollowStoreAsync(cancellationToken));
        }
    }

    /// <returns>Why the store did not answer; the experts stay as they are until the next attempt. Null: it did.</returns>
    private static async Task<string?> FindFaultAsync(Task reading)
    {
        try
        {
            await reading;
            return null;
        }
        catch (SpecStoreException fault)
        {
            return fault.Message;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to read the experts added at run time, will retry: {Reason}")]
    private partial void LogNoStore(string reason);
}
