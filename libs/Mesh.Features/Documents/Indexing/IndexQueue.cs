using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Store;

namespace Mesh.Features.Documents.Indexing;

/// <summary>A collection's file that needs work.</summary>
/// <param name="Passages">0: its text has not been read yet.</param>
/// <param name="Embedded">How many of them have a vector of <paramref name="Embedder"/>.</param>
public sealed record IndexJob(
    string Id, string Collection, long Due, int Attempts, int MaxTokens, int Passages, string Embedder, int Embedded, StoredFile File);

/// <summary>The files that need work, in the database, where any router finds them. Users take turns. For one caller at a time.</summary>
public sealed class IndexQueue(Database database, TimeProvider time)
{
    /// <summary>
    /// Values of <c>due</c> that order a user's work: all files are read, and can be found by their words, before any is embedded.
    /// A new file has 0. Any other value is a time.
    /// </summary>
    public const long ToEmbed = 1, ToEmbedAgain = 2;

    /// <summary>Work that is done twice does no harm, so a claim only saves it, and may be short.</summary>
    private static readonly TimeSpan ClaimTime = TimeSpan.FromSeconds(20);

    private string _lastOwner = "";

    /// <summary>The last look found no file with work, not even for later.</summary>
    public bool IsEmpty { get; private set; }

    /// <summary>A lone router claims nothing, so it goes on at once after a kill.</summary>
    public long Claim => database.IsShared ? (time.GetUtcNow() + ClaimTime).UtcTicks : 0;

    /// <returns>Null: nothing is due.</returns>
    public async Task<IndexJob?> TakeAsync(CancellationToken cancellationToken)
    {
        while (await database.ReadAsync(sql => Next(sql, _lastOwner) ?? Next(sql, "") ?? NoteRest(sql), cancellationToken) is { } job)
        {
            (_lastOwner, IsEmpty) = (job.File.Owner, false);
            if (!database.IsShared || await database.WriteAsync(
                sql => sql.Run($"UPDATE collection_files SET due = {Claim} WHERE id = {job.Id} AND due = {job.Due}"), cancellationToken) > 0)
                return job;
        }
        return null;
    }

    /// <summary>Makes the files due whose vectors are missing, or of another model.</summary>
    public async Task RequeueAsync(string embedder, CancellationToken cancellationToken)
    {
        FormattableString stale = $"due IS NULL AND status = {FileStatus.Completed} AND (embedder <> {embedder} OR embedded < passages)";
        if (await database.SearchAsync(sql => sql.Query($"SELECT 1 FROM collection_files WHERE {stale} LIMIT 1", _ => 0), cancellationToken) is [_])
            await database.WriteAsync(sql => sql.Run($"UPDATE collection_files SET due = {ToEmbedAgain} WHERE {stale}"), cancellationToken);
    }

    private IndexJob? NoteRest(Sql sql)
    {
        IsEmpty = sql.Query($"SELECT owner FROM collection_files WHERE due IS NOT NULL LIMIT 1", _ => 0) is [];
        return null;
    }

    private IndexJob? Next(Sql sql, string afterOwner) => sql.Query($"""
        SELECT f.*, e.id, e.collection, e.due, e.attempts, e.max_tokens, e.passages, e.embedder, e.embedded
        FROM collection_files e JOIN files f ON f.id = e.file WHERE e.id = (
            SELECT id FROM collection_files WHERE due <= {time.GetUtcNow().UtcTicks} AND owner > {afterOwner} ORDER BY owner, due LIMIT 1)
        """, row => new IndexJob(row.GetString(10), row.GetString(11), row.GetInt64(12), row.GetInt32(13), row.GetInt32(14), row.GetInt32(15),
        row.GetString(16), row.GetInt32(17), StoredFile.Read(row))).SingleOrDefault();
}
