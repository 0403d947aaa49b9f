using Dapr.Client;
using Governance.Workflows.Settings;
using Mesh.Contracts.Settings;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Governance.Workflows.Ledger;

/// <summary>Whether a ledger can lie in the state store that is configured: asked before anything is written to it.</summary>
internal sealed class StoreCheck(DaprClient dapr, IOptions<ServiceOptions> options, TimeProvider time)
{
    /// <exception cref="SettingException">It cannot; the message says why, and what to use.</exception>
    /// <exception cref="LedgerAwayException">The sidecar does not answer.</exception>
    public async Task RequireAsync(CancellationToken cancellationToken)
    {
        var deadline = new SidecarDeadline(
            options.Value.StoreTimeout, time, fault => new LedgerAwayException($"The Dapr sidecar is not responding: {fault.GetBaseException().Message}", fault));
        var sidecar = await deadline.RunAsync(dapr.GetMetadataAsync, cancellationToken);
        // One that is not there yet may come: reading it says so.
        if (sidecar.Components.FirstOrDefault(c => c.Name == options.Value.StateStore) is { } store && FaultOf(store) is { } why)
            throw new SettingException(
                $"The ledger cannot be kept in the state store '{store.Name}' ({store.Type}): {why}. Use PostgreSQL, Redis or SQLite; the sets in components/ have each.");
    }

    /// <summary>Null: a ledger can lie there.</summary>
    internal static string? FaultOf(DaprComponentsMetadata store) =>
        store.Type.EndsWith(".cosmosdb", StringComparison.Ordinal) ? "it cannot find keys that contain '/', and single reads miss what a transaction wrote"
        : !store.Capabilities.Contains("ETAG") ? "it has no ETags, so two processes that append at once would overwrite each other"
        : !store.Capabilities.Contains("TRANSACTIONAL") ? "it has no transactions"
        : null;
}
