using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Inference;
using Mesh.Runner.Experts;

namespace Mesh.Runner;

/// <summary>An expert whose model gets a new version from the hub.</summary>
public sealed partial class ModelRunner
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2), IdlePollInterval = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="DownloadReport.IsStale"/>
    public bool IsStale(ExpertSpec spec) => Find(spec.Id) is { } expert && expert.Downloads.TryGetValue(spec.ModelPath, out var read)
        && ((hub.Find(spec) ?? read) != read || (expert.Card is not null && HasOtherCompanions(expert, spec)));

    /// <summary>Reads a new version's header as a load would.</summary>
    /// <exception cref="HubException">The old version runs here, and the new one would not.</exception>
    public async Task InspectUpdateAsync(ExpertSpec spec, string path, CancellationToken cancellationToken)
    {
        if (Find(spec.Id) is not { IsRefused: false } expert)
            return;
        try
        {
            var (next, bytes) = roots.Resolve(spec with { DraftModelPath = null, ProjectorPath = null }, path);
            var most = budget.BytesFor(next, bytes);
            var card = await InTurnAsync(_inspections, () => Task.FromResult(loader.Inspect(next, most)), cancellationToken);
            if (card.MemoryBytes > most)
                throw MemoryBudget.Exceeded(card.MemoryBytes, most);
        }
        catch (Exception fault) when (fault is ExpertRefusedException or ModelLoadException)
        {
            if (!IsTooLarge(fault) || expert.Card is not { IsSplit: true })
                throw new HubException(HubFault.Corrupt, $"The hub's new version cannot run here. {fault.Message}", fault);
        }
    }

    /// <summary>Gives running answers time to end, because the switch to a new version cuts them.</summary>
    public async Task WaitUntilIdleAsync(ExpertId id, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); Find(id) is { IsInUse: true } && time.GetElapsedTime(began) < IdleTimeout;)
            await Task.Delay(IdlePollInterval, time, cancellationToken);
    }
}
