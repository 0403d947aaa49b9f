using Mesh.Contracts.Requests;
using Mesh.Store;
using Microsoft.Extensions.Caching.Memory;

namespace Mesh.Features.Documents.Files;

/// <param name="UserBytes">Of a user's files and their passages.</param>
/// <param name="CollectionBytes">Of a collection's passages. It bounds the index in RAM.</param>
public sealed record DocumentLimits(
    long FileBytes = 200 << 20, long UserBytes = 4L << 30, long CollectionBytes = 256 << 20, int Collections = 1000);

/// <summary>
/// Counts what users store. A sum is read only now and then, or each file would cost as much as all before it. So several routers can
/// together pass a limit by what they take in a few seconds.
/// </summary>
public sealed class Quotas(DocumentLimits limits, TimeProvider time) : IDisposable
{
    /// <summary>What a row counts, so that the number of rows is bounded too.</summary>
    public const int RowBytes = 8 << 10;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    private readonly MemoryCache _sums = new(new MemoryCacheOptions());

    /// <summary>Call it before the rows are written.</summary>
    /// <exception cref="ApiException">They do not fit.</exception>
    public void TakeOfUser(Sql sql, string owner, long bytes) => Take(owner, bytes, limits.UserBytes, () => sql.Number($"""
        SELECT CAST((SELECT COALESCE(SUM(bytes), 0) FROM contents WHERE owner = {owner}) + (SELECT COUNT(*) * {RowBytes} FROM files WHERE owner = {owner})
            + (SELECT COALESCE(SUM(bytes + {RowBytes}), 0) FROM collection_files WHERE owner = {owner})
            + (SELECT COALESCE(SUM(bytes + {RowBytes}), 0) FROM batches WHERE owner = {owner}) AS BIGINT)
        """), $"Your files, their passages and your batches may take {limits.UserBytes >> 20:N0} MiB together. Delete some first.");

    /// <inheritdoc cref="TakeOfUser"/>
    public void TakeOfCollection(Sql sql, string collection, long bytes) => Take(collection, bytes, limits.CollectionBytes,
        () => sql.Number($"SELECT CAST(SUM(bytes) AS BIGINT) FROM collection_files WHERE collection = {collection}"),
        $"A collection can have {limits.CollectionBytes >> 20:N0} MiB of text. Put the file into another.");

    public void Dispose() => _sums.Dispose();

    private void Take(string key, long bytes, long limit, Func<long> read, string refusal)
    {
        if (!_sums.TryGetValue(key, out (long Bytes, long At) sum) || time.GetElapsedTime(sum.At) > MaxAge || sum.Bytes + bytes > limit)
            sum = (read(), time.GetTimestamp());
        if (sum.Bytes + bytes > limit)
            throw ApiErrors.Invalid(null, refusal, "quota_exceeded");
        _sums.Set(key, (sum.Bytes + bytes, sum.At), MaxAge);
    }
}
