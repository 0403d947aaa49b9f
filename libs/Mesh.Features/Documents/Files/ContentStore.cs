using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Mesh.Contracts.Requests;
using Mesh.Store;

namespace Mesh.Features.Documents.Files;

/// <summary>A file's bytes on their way in. All parts but the last are stored, so a small file takes one transaction.</summary>
/// <param name="IsCounted">The user's quota has taken these bytes in another form, so it cannot refuse them.</param>
public sealed record Upload(string Id, string Owner, string Hash, long Bytes, int Parts, byte[] LastPart, bool IsCounted);

/// <summary>The bytes of files, once for each user and hash. They lie in parts, so no file is ever whole in RAM or in one transaction.</summary>
public sealed class ContentStore(Database database, Quotas quotas, TimeProvider time)
{
    private const int PartBytes = 512 << 10;

    /// <summary>An upload that sends no part for so long has died.</summary>
    private static readonly TimeSpan HoldTime = TimeSpan.FromHours(1);

    public static ApiException TooLarge(long maxBytes) =>
        new HttpException(StatusCodes.Status413PayloadTooLarge, $"The file is too large. The limit is {maxBytes >> 20} MiB.", "file_too_large");

    /// <summary>Reads the body, and lets <paramref name="keep"/> make a file of it with <see cref="Commit"/>. Otherwise nothing stays.</summary>
    public async Task<T> ReceiveAsync<T>(
        string owner, Stream body, long maxBytes, Func<Upload, Task<T>> keep, CancellationToken cancellationToken, bool isCounted = false)
    {
        var (id, bytes, parts) = ($"{Guid.CreateVersion7(time.GetUtcNow()):n}", 0L, 0);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var buffer = MemoryPool<byte>.Shared.Rent(PartBytes);
        try
        {
            while (true)
            {
                var read = await body.ReadAtLeastAsync(buffer.Memory[..PartBytes], PartBytes, throwOnEndOfStream: false, cancellationToken);
                if ((bytes += read) > maxBytes)
                    throw TooLarge(maxBytes);
                var part = buffer.Memory[..read].ToArray();
                hash.AppendData(part);
                if (read < PartBytes)
                    return await keep(new(id, owner, Convert.ToHexStringLower(hash.GetHashAndReset()), bytes, parts, part, isCounted));
                var place = parts++;
                await database.WriteAsync(sql => AddPart(sql, id, owner, place, part, isCounted), cancellationToken);
            }
        }
        finally
        {
            if (parts > 0)
                await database.WriteAsync(sql => { sql.Run($"DELETE FROM contents WHERE id = {id} AND hash = ''"); }, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A file must point to the result within this transaction.</summary>
    /// <returns>The content's id.</returns>
    public string Commit(Sql sql, Upload upload)
    {
        Lock(sql, upload.Owner);
        if (sql.Query($"SELECT id FROM contents WHERE owner = {upload.Owner} AND hash = {upload.Hash}", row => row.GetString(0)) is [var same, ..])
            return same;
        AddPart(sql, upload.Id, upload.Owner, upload.Parts, upload.LastPart, upload.IsCounted);
        sql.Run($"UPDATE contents SET hash = {upload.Hash}, holds = 0 WHERE id = {upload.Id}");
        return upload.Id;
    }

    /// <summary>Each transaction that changes a user's files or collections begins with this.</summary>
    public static void Lock(Sql sql, string owner) => sql.Lock($"files of {owner}");

    /// <summary>Deletes the contents that no file has. Call it with the user's lock.</summary>
    public static void DeleteUnused(Sql sql, FormattableString where) =>
        sql.Run($"DELETE FROM contents WHERE {where} AND NOT EXISTS (SELECT 1 FROM files WHERE content = contents.id)");

    /// <summary>Deletes what expired files, deleted collections and dead uploads have left.</summary>
    /// <param name="owner">Null: of all users.</param>
    public async Task SweepAsync(string? owner, CancellationToken cancellationToken)
    {
        var whose = owner is null ? Sql.Raw("TRUE") : (FormattableString)$"owner = {owner}";
        var unused = await database.SearchAsync(sql => sql.Query($"""
            SELECT id, owner FROM contents
            WHERE {whose} AND holds < {time.GetUtcNow().UtcTicks} AND NOT EXISTS (SELECT 1 FROM files WHERE content = contents.id)
            """, row => (Id: row.GetString(0), Owner: row.GetString(1))), cancellationToken);
        foreach (var same in unused.GroupBy(one => one.Owner, one => one.Id))
            foreach (var ids in same.Chunk(50))
                await database.WriteAsync(sql =>
                {
                    Lock(sql, same.Key);
                    DeleteUnused(sql, $"id IN ({ids})");
                }, cancellationToken);
    }

    /// <exception cref="ApiException">404: the file is deleted meanwhile.</exception>
    public async IAsyncEnumerable<byte[]> ReadAsync(StoredFile file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var (place, bytes) = (0, 0L); bytes < file.Bytes; place++)
        {
            var part = await database.ReadAsync(sql => sql.Query(
                $"SELECT body FROM content_parts WHERE content = {file.Content} AND place = {place}", row => (byte[])row[0]), cancellationToken);
            bytes += part is [var body] ? body.Length : throw StoredFile.NotFound(file.Id);
            yield return part[0];
        }
    }

    /// <inheritdoc cref="ReadAsync"/>
    public async Task<byte[]> ReadAllAsync(StoredFile file, CancellationToken cancellationToken)
    {
        var all = new byte[file.Bytes];
        using var filling = new MemoryStream(all);
        await foreach (var part in ReadAsync(file, cancellationToken))
            filling.Write(part);
        return all;
    }

    private void AddPart(Sql sql, string id, string owner, int place, byte[] part, bool isCounted)
    {
        if (!isCounted)
            quotas.TakeOfUser(sql, owner, part.Length);
        if (place == 0)
            sql.Run($"INSERT INTO contents VALUES ({id}, {owner}, '', 0, 0)");
        if (sql.Run($"UPDATE contents SET bytes = bytes + {part.Length}, holds = {(time.GetUtcNow() + HoldTime).UtcTicks} WHERE id = {id}") == 0)
            throw ApiErrors.Invalid("file", "The upload has taken too long, or its user was deleted.");
        sql.Run($"INSERT INTO content_parts VALUES ({id}, {place}, {owner}, {part})");
    }
}
