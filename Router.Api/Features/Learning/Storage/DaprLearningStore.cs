using System.Globalization;
using System.Text.Json;
using Dapr.Client;
using Microsoft.Extensions.Options;
using Router.Api.Features.Learning.Settings;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Features.Learning.Storage;

/// <summary>In the Dapr state store, under keys that begin with the member's name.</summary>
internal sealed class DaprLearningStore(DaprClient dapr, IOptions<RegistryOptions> mesh, IOptions<LearningOptions> learning, TimeProvider time) : ILearningStore
{
    /// <summary>Nobody's answer waits for these calls, and feedback that is given up on is lost to learning.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    private string Store => mesh.Value.StateStore;

    public Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class =>
        Deadline.RunAsync(token => dapr.GetStateAndETagAsync<T?>(Store, Key(key), ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        try
        {
            return await Deadline.RunAsync(token => dapr.TrySaveStateAsync(Store, Key(key), value, tag, FirstWrite, null, token), cancellationToken);
        }
        catch (LearningStoreException) when (tag.Length == 0)
        {
            // Some stores call it an internal error when two make a key at once.
            if ((await ReadAsync<T>(key, cancellationToken)).Value is null)
                throw;
            return false;
        }
    }

    public Task PutAsync<T>(IReadOnlyList<KeyValuePair<string, T>> values, TimeSpan life, CancellationToken cancellationToken) where T : class => Deadline.RunAsync(token =>
    {
        var metadata = new Dictionary<string, string> { ["ttlInSeconds"] = ((long)life.TotalSeconds).ToString(CultureInfo.InvariantCulture) };
        var writes = values.Select(v => new StateTransactionRequest(
            Key(v.Key), JsonSerializer.SerializeToUtf8Bytes(v.Value, dapr.JsonSerializerOptions), StateOperationType.Upsert, metadata: metadata));
        // The client's bulk save does not show the sidecar its API token.
        return dapr.ExecuteStateTransactionAsync(Store, [.. writes], null, token);
    }, cancellationToken);

    private string Key(string key) => $"learning-{learning.Value.Member}.{key}";

    private SidecarDeadline Deadline =>
        new(Limit, time, fault => new LearningStoreException($"The state store '{Store}' is unavailable: {fault.GetBaseException().Message}", fault));
}
