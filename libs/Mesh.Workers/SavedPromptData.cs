using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Governance.Http;
using Mesh.Store;

namespace Mesh.Workers;

/// <summary>
/// Deletes a user's prompts from every prompt cache. The deletion is stored first, and all routers keep telling it to the workers and
/// gateways. So it reaches those that are away or restart, also if this router dies.
/// </summary>
public sealed partial class SavedPromptData(
    IStateStore store, IWorkers workers, ActorWorkers actors, IMeshNode node, NodeSleep sleep,
    TimeProvider time, ILogger<SavedPromptData> log) : BackgroundService, IUserData
{
    private const string Key = "prompt-deletions";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    public string Name => "saved_prompts";

    /// <summary>They are a model's states, which are of no use elsewhere.</summary>
    public IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        AsyncEnumerable.Empty<JsonElement>();

    /// <returns>The files that the workers have deleted by now. Machines do not report theirs.</returns>
    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var (owners, deletions) = (ids.Select(CacheScope.OwnerOf).ToHashSet(), PromptDeletions.None);
        await store.UpdateAsync<PromptDeletions>(
            Key, stored => deletions = (stored ?? PromptDeletions.None).With(owners, time.GetUtcNow()), time, cancellationToken);
        if (deletions.All.Count == PromptDeletions.MaxCount)
            LogFull(PromptDeletions.MaxCount);
        return await TellAsync(deletions, LogLevel.Warning, cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                if ((await store.ReadAsync<PromptDeletions>(Key, stoppingToken)).Value?.At(time.GetUtcNow()) is { All.Count: > 0 } due)
                    await TellAsync(due, LogLevel.Debug, stoppingToken);
            }
            catch (StateStoreException fault)
            {
                LogNotTold(LogLevel.Debug, fault.Message);
            }
            await sleep.Awake.WaitAsync(stoppingToken);
            await Task.Delay(PollInterval, time, stoppingToken);
        }
    }

    private async Task<int> TellAsync(PromptDeletions deletions, LogLevel level, CancellationToken cancellationToken)
    {
        var isDialled = node.Configuration is { Machines.Count: > 0 } or { Fleets.Count: > 0 };
        return (await Task.WhenAll(TryAsync(TellWorkersAsync()), isDialled ? TryAsync(TellGatewaysAsync()) : Task.FromResult(0))).Sum();

        async Task<int> TellWorkersAsync() => (await Task.WhenAll((await workers.ListAsync(cancellationToken))
            .Select(worker => TryAsync(workers.DeletePromptsAsync(worker.Key, deletions, cancellationToken))))).Sum();

        async Task<int> TellGatewaysAsync()
        {
            var gateways = await actors.ListGatewaysAsync(cancellationToken);
            await Task.WhenAll(gateways.Select(gateway => actors.TellGatewayAsync(gateway, deletions, cancellationToken)));
            return 0;
        }

        async Task<int> TryAsync(Task<int> telling)
        {
            try
            {
                return await telling;
            }
            catch (ExpertUnreachableException fault)
            {
                LogNotTold(level, fault.Reason);
                return 0;
            }
        }
    }

    [LoggerMessage(Message = "A worker has not yet deleted a user's saved prompts, and is asked again. {Reason}")]
    private partial void LogNotTold(LogLevel level, string reason);

    [LoggerMessage(LogLevel.Warning, "Machines that are away learn only of the last {Count} deleted users. Older prompts expire there within a week.")]
    private partial void LogFull(int count);
}
