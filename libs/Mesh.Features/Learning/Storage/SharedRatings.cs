using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Store;

namespace Mesh.Features.Learning.Storage;

/// <summary>The ratings of all routers, in PostgreSQL. It moves this router's file there. Calls throw <see cref="StateStoreException"/>.</summary>
public sealed class SharedRatings(SharedDatabase database, FeedbackStore file, TimeProvider time, ILogger<SharedRatings> log)
    : SharedLoop(TimeSpan.FromSeconds(2), time, log), IFeedbackStore, ISharedRatings
{
    private const int MaxRatings = 1_000_000, PageSize = 5000, MaxLines = 32;

    private static readonly TimeSpan ImportTimeout = TimeSpan.FromSeconds(20);

    private volatile bool _isImported;

    public async Task AppendAsync(ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        var (count, bytes) = (await QueryAsync(
            $"SELECT COUNT(*), COALESCE(SUM(bytes), 0) FROM ratings", row => (row.GetInt64(0), row.GetInt64(1)), cancellationToken))[0];
        if (count >= MaxRatings || bytes + line.Length > FeedbackStore.MaxFileBytes)
            throw new HttpException(StatusCodes.Status507InsufficientStorage, "The table of ratings is full.", code: "storage_full");
        await InsertAsync([Encoding.UTF8.GetString(line.Span)], cancellationToken);
    }

    public async IAsyncEnumerable<string> ReadAsync(Func<Rating, bool> isMeant, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var page in FindAsync(isMeant, cancellationToken))
            foreach (var numbers in page.Chunk(MaxLines))
                foreach (var line in await QueryAsync(
                    $"SELECT line FROM ratings WHERE number = ANY({numbers}) ORDER BY number", row => row.GetString(0), cancellationToken))
                    yield return line;
    }

    public async Task<int> RemoveAsync(Func<Rating, bool> isMeant, CancellationToken cancellationToken)
    {
        var removed = 0;
        await foreach (var numbers in FindAsync(isMeant, cancellationToken))
            removed += (await QueryAsync($"DELETE FROM ratings WHERE number = ANY({numbers}) RETURNING 1", _ => 0, cancellationToken)).Count;
        return removed;
    }

    public Task<List<string>> ReadNewestAsync(int count, int maxBytes, CancellationToken cancellationToken) => QueryAsync($"""
        SELECT line FROM (
            SELECT number, line, SUM(bytes) OVER (ORDER BY number DESC) AS total FROM ratings ORDER BY number DESC LIMIT {count}) AS newest
        WHERE total <= {maxBytes} ORDER BY number DESC
        """, row => row.GetString(0), cancellationToken);

    /// <summary>A line that is there already is passed over, so a move that was cut off can be repeated.</summary>
    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        if (!_isImported && File.Exists(file.FilePath))
        {
            await foreach (var lines in file.ReadAsync(_ => true, cancellationToken).Chunk(MaxLines))
                await InsertAsync(lines, cancellationToken);
            // A copy that stayed would outlive its deletion by the user.
            File.Delete(file.FilePath);
        }
        _isImported = true;
    }

    private async IAsyncEnumerable<long[]> FindAsync(Func<Rating, bool> isMeant, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!_isImported && !await RunRoundAsync(ImportTimeout, cancellationToken))
            throw new StateStoreException("This router's ratings are not yet in the database of Mesh__Database.");
        for (var last = 0L; ;)
        {
            var page = await QueryAsync(
                $"SELECT number, person, key_fingerprint, answer, rated FROM ratings WHERE number > {last} ORDER BY number LIMIT {PageSize}",
                row => (Number: row.GetInt64(0),
                    Rating: new Rating(row.GetString(1), row[2] as string, row.GetString(3), new(row.GetInt64(4), TimeSpan.Zero))),
                cancellationToken);
            yield return [.. page.Where(one => isMeant(one.Rating)).Select(one => one.Number)];
            if (page.Count < PageSize)
                yield break;
            last = page[^1].Number;
        }
    }

    private Task<List<int>> InsertAsync(string[] lines, CancellationToken cancellationToken)
    {
        var rows = lines.Select<string, FormattableString>(line =>
        {
            var (person, fingerprint, answer, at) = FeedbackStore.RatingOf(line)!.Value;
            return $"({ValueHash.Of(line)}, {person}, {fingerprint}, {answer}, {at.UtcTicks}, {Encoding.UTF8.GetByteCount(line)}, {line})";
        });
        return QueryAsync(
            $"INSERT INTO ratings (hash, person, key_fingerprint, answer, rated, bytes, line) VALUES {rows} ON CONFLICT DO NOTHING",
            _ => 0, cancellationToken);
    }

    private Task<List<T>> QueryAsync<T>(FormattableString text, Func<DbDataReader, T> read, CancellationToken cancellationToken) =>
        database.SearchAsync(
            () => database.UseAsync((connection, token) => new Sql(connection).QueryAsync(text, read, token), cancellationToken), cancellationToken);
}
