using System.Collections.Concurrent;
using System.Text.Json;
using Dapr.Client;
using Governance.Workflows.Settings;
using Mesh.Ledger.Log;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Governance.Workflows.Ledger;

/// <summary>
/// The ledger in a Dapr state store. Some stores keep half of a transaction whose other half fails (Redis), but each writes one key by its ETag or not at all. So a commit is the
/// write of its head, which carries all else that the commit writes, and whoever reads a head that others wrote writes the rest once more before he goes on.
/// </summary>
internal sealed class DaprLedgerStore(DaprClient dapr, IOptions<ServiceOptions> options, TimeProvider time) : ILedgerStore
{
    /// <summary>Keys of one bulk read: as many entries of the largest size fit the sidecar's limit of 4 MiB.</summary>
    private const int BulkKeys = 32;

    /// <summary>Some stores take no more in one transaction.</summary>
    private const int MostWrites = 100;

    /// <summary>A store may take a missing ETag for any, but knows keys that were first written so. With an ETag it would be in the way of later writes without one.</summary>
    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    /// <summary>By head, the last commit whose writes are all there.</summary>
    private readonly ConcurrentDictionary<string, Guid> _whole = [];

    private string Store => options.Value.StateStore;

    public async Task<StoredValue?> ReadAsync(string key, CancellationToken stop)
    {
        var (stored, etag) = await Deadline.RunAsync(token => dapr.GetStateAndETagAsync<JsonElement?>(Store, key, ConsistencyMode.Strong, null, token), stop);
        if (stored is not { } value)
            return null;
        if (value.ValueKind == JsonValueKind.Object)
            await CompleteAsync(key, value.Deserialize(CommitJson.Default.Commit)!, stop);
        return new(ValueOf(value), etag);
    }

    public async Task<IReadOnlyList<byte[]?>> ReadManyAsync(IReadOnlyList<string> keys, CancellationToken stop)
    {
        if (keys.Count == 1)
            return [(await ReadAsync(keys[0], stop))?.Value];
        var values = new Dictionary<string, byte[]?>(keys.Count, StringComparer.Ordinal);
        foreach (var slice in keys.Chunk(BulkKeys))
            foreach (var item in await Deadline.RunAsync(token => dapr.GetBulkStateAsync<JsonElement?>(Store, slice, null, cancellationToken: token), stop))
                values[item.Key] = item.Value is { } value ? ValueOf(value) : null;
        return [.. keys.Select(k => values.GetValueOrDefault(k))];
    }

    public async Task<bool> CommitAsync(IReadOnlyDictionary<string, byte[]> writes, string headKey, string? expectedHeadETag, CancellationToken stop)
    {
        var commit = new Commit(Guid.NewGuid(), writes[headKey], writes.Where(w => w.Key != headKey).ToDictionary());
        if (!await WriteHeadAsync(headKey, commit, expectedHeadETag, stop))
            return false;
        await CompleteAsync(headKey, commit, stop);
        return true;
    }

    private async Task<bool> WriteHeadAsync(string key, Commit commit, string? expectedETag, CancellationToken stop)
    {
        var value = commit.Writes.Count > 0 ? JsonSerializer.SerializeToElement(commit, CommitJson.Default.Commit) : JsonSerializer.SerializeToElement(commit.Value, CommitJson.Default.ByteArray);
        try
        {
            return await Deadline.RunAsync(async token =>
            {
                if (expectedETag is not null)
                    return await dapr.TrySaveStateAsync(Store, key, value, expectedETag, cancellationToken: token);
                await dapr.SaveStateAsync(Store, key, value, FirstWrite, cancellationToken: token);
                return true;
            }, stop);
        }
        catch (LedgerAwayException fault)
        {
            if (fault.Message.Contains("etag", StringComparison.OrdinalIgnoreCase))
                return false;
            // Whether it was written is not known. What the head is now tells: ours, another's, or the old one, and then nothing was.
            var now = await ReadAsync(key, stop);
            if (now is not null && now.Value.AsSpan().SequenceEqual(commit.Value))
                return true;
            if (now?.ETag == expectedETag)
                throw;
            return false;
        }
    }

    /// <summary>What is written is the same whoever writes it, and however often.</summary>
    private async Task CompleteAsync(string headKey, Commit commit, CancellationToken stop)
    {
        if (_whole.GetValueOrDefault(headKey) == commit.Id)
            return;
        foreach (var some in commit.Writes.Chunk(MostWrites))
        {
            var writes = some.Select(w => new StateTransactionRequest(
                w.Key, JsonSerializer.SerializeToUtf8Bytes(w.Value, CommitJson.Default.ByteArray), StateOperationType.Upsert));
            await Deadline.RunAsync(token => dapr.ExecuteStateTransactionAsync(Store, [.. writes], null, token), stop);
        }
        _whole[headKey] = commit.Id;
    }

    /// <summary>A value is base64; a head that stands for more than itself is an object.</summary>
    private static byte[] ValueOf(JsonElement stored) => (stored.ValueKind == JsonValueKind.Object ? stored.GetProperty("value") : stored).GetBytesFromBase64();

    private SidecarDeadline Deadline =>
        new(options.Value.StoreTimeout, time, fault => new LedgerAwayException($"The state store '{Store}' is not responding: {fault.GetBaseException().Message}", fault));
}

/// <summary>A head as it is stored.</summary>
/// <param name="Value">The head's own.</param>
/// <param name="Writes">All else that the commit writes.</param>
internal sealed record Commit(Guid Id, byte[] Value, Dictionary<string, byte[]> Writes);

[System.Text.Json.Serialization.JsonSourceGenerationOptions(PropertyNamingPolicy = System.Text.Json.Serialization.JsonKnownNamingPolicy.CamelCase)]
[System.Text.Json.Serialization.JsonSerializable(typeof(Commit))]
[System.Text.Json.Serialization.JsonSerializable(typeof(byte[]))]
internal sealed partial class CommitJson : System.Text.Json.Serialization.JsonSerializerContext;

/// <summary>The ledger cannot be read or written now.</summary>
internal sealed class LedgerAwayException(string message, Exception? inner = null) : Exception(message, inner);
