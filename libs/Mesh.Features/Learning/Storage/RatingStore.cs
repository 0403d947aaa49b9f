using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Learning.Lessons;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Learning.Storage;

/// <summary>What people thought of answers, each as one line of JSON. Safe for concurrent use. Calls throw <see cref="StateStoreException"/>.</summary>
public sealed class RatingStore(Database database, TimeProvider time) : IRatingLines
{
    private const int MaxRatings = 1_000_000, PageSize = 32;
    private const long MaxBytes = 1L << 30;

    /// <summary>Counting reads every row. Meanwhile, other routers' ratings are not known.</summary>
    private static readonly TimeSpan CountLifetime = TimeSpan.FromMinutes(10);

    private volatile Size? _size;

    /// <summary>Null for what is no line of feedback.</summary>
    public static Row? RowOf(string line)
    {
        try
        {
            var root = JsonElement.Parse(line);
            var person = root.GetProperty("key").GetString() ?? Lesson.Anybody;
            var fingerprint = root.TryGetProperty(IRatingLines.KeyFingerprint, out var key) ? key.GetString() : null;
            return new()
            {
                ["hash"] = ValueHash.Of(line),
                ["owner"] = Caller.OwnerOf(person, fingerprint),
                ["person"] = person,
                ["key_fingerprint"] = fingerprint,
                ["answer"] = root.GetProperty("completion_id").GetString() ?? "",
                ["rated"] = root.GetProperty("at").GetDateTimeOffset().UtcTicks,
                ["bytes"] = Encoding.UTF8.GetByteCount(line),
                ["line"] = line,
            };
        }
        catch (Exception fault) when (fault is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    /// <exception cref="HttpException">507: the table has reached its limit.</exception>
    public async Task AppendAsync(ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        if (_size is not { } size || time.GetElapsedTime(size.CountedAt) > CountLifetime)
            _size = size = await database.SearchAsync(sql => sql.Query($"SELECT COUNT(*), COALESCE(SUM(bytes), 0) FROM ratings",
                row => new Size(row.GetInt64(0), row.GetInt64(1), time.GetTimestamp()))[0], cancellationToken);
        if (size.Count >= MaxRatings || size.Bytes + line.Length > MaxBytes)
            throw new HttpException(StatusCodes.Status507InsufficientStorage, "The table of ratings is full.", code: "storage_full");
        _size = size with { Count = size.Count + 1, Bytes = size.Bytes + line.Length };
        var row = RowOf(Encoding.UTF8.GetString(line.Span))!;
        await database.WriteAsync(sql => Tables.Ratings.Insert(sql, [row]), cancellationToken);
    }

    /// <summary>Oldest first. A slow reader holds no connection.</summary>
    public async IAsyncEnumerable<string> ReadAsync(FeedbackChoice choice, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var all = await database.SearchAsync(
            sql => sql.Query($"SELECT number FROM ratings WHERE {choice.Where} ORDER BY number", row => row.GetValue(0)), cancellationToken);
        foreach (var numbers in all.Chunk(PageSize))
            foreach (var line in await database.ReadAsync(
                sql => sql.Query($"SELECT line FROM ratings WHERE number IN ({numbers}) ORDER BY number", row => row.GetString(0)), cancellationToken))
                yield return line;
    }

    /// <returns>How many there were.</returns>
    public Task<int> RemoveAsync(FormattableString where, CancellationToken cancellationToken)
    {
        _size = null;
        return Tables.Ratings.DeleteAsync(database, where, cancellationToken);
    }

    public Task<List<string>> ReadNewestAsync(int count, int maxBytes, CancellationToken cancellationToken) => database.ReadAsync(sql => sql.Query($"""
        SELECT line FROM (
            SELECT number, line, SUM(bytes) OVER (ORDER BY number DESC) AS total
            FROM (SELECT * FROM ratings ORDER BY number DESC LIMIT {count}) AS newest) AS sized
        WHERE total <= {maxBytes} ORDER BY number DESC
        """, row => row.GetString(0)), cancellationToken);

    private sealed record Size(long Count, long Bytes, long CountedAt);
}
