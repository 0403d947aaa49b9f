using System.Text;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Documents.Extraction;
using Mesh.Documents.Search;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Store;

namespace Mesh.Features.Documents.Indexing;

/// <summary>Turns a file into stored passages. They count only once the last is written, so a kill leaves the file due.</summary>
public sealed class PassageWriter(Database database, IndexQueue queue, ContentStore contents, Extractor extractor, Quotas quotas, TimeProvider time)
{
    private const int MaxAttempts = 3, PassagesAtOnce = 500;

    /// <summary>What a passage's row and its place in an index count, beside its text.</summary>
    private const int PassageBytes = 100;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(10);

    private static readonly Table PassageTable = Tables.Documents.Single(table => table.Name == "passages");

    /// <param name="willEmbed">The file stays in progress until it has its vectors.</param>
    public async Task WriteAsync(IndexJob job, bool willEmbed, CancellationToken cancellationToken)
    {
        try
        {
            if (job.File.Bytes > Document.MaxBytes)
                throw new DocumentException($"It has more than {Document.MaxBytes >> 20} MiB, which is the most that is read.");
            var bytes = await contents.ReadAllAsync(job.File, cancellationToken);
            var document = await extractor.ExtractAsync(job.File.Name, bytes, isBackground: true, cancellationToken);
            await StoreAsync(job, Passages.Of(document, job.MaxTokens), document.Warning, willEmbed, cancellationToken);
        }
        catch (Exception fault) when (fault is DocumentException or ApiException)
        {
            await FailAsync(job, (fault as DocumentException)?.Code ?? "invalid_file", fault.Message, cancellationToken);
        }
        // One file must not hold up all others, whatever is wrong with it.
        catch (Exception fault) when (fault is not StateStoreException { IsAboutData: false } && !cancellationToken.IsCancellationRequested)
        {
            if (job.Attempts + 1 >= MaxAttempts)
                await FailAsync(job, "server_error", $"The mesh could not read it: {fault.Message}", cancellationToken);
            else
                await database.WriteAsync(
                    sql => Update(sql, job, $"attempts = attempts + 1, due = {(time.GetUtcNow() + RetryPause).UtcTicks}"), cancellationToken);
        }
    }

    /// <returns>False: the file was removed or cancelled, or another router has finished it.</returns>
    private static bool Update(Sql sql, IndexJob job, FormattableString change) =>
        sql.Run($"UPDATE collection_files SET {change} WHERE id = {job.Id} AND status = {FileStatus.InProgress} AND passages = 0") > 0;

    private Task FailAsync(IndexJob job, string code, string message, CancellationToken cancellationToken) => database.WriteAsync(sql =>
    {
        if (Update(sql, job, $"status = {FileStatus.Failed}, error_code = {code}, note = {message}, due = NULL, bytes = 0"))
            sql.Run($"DELETE FROM passages WHERE entry = {job.Id}");
    }, cancellationToken);

    private async Task StoreAsync(IndexJob job, List<Passage> passages, string? warning, bool willEmbed, CancellationToken cancellationToken)
    {
        if (passages.Count == 0)
            throw new DocumentException("It has no text.");
        var bytes = passages.Sum(one => (long)PassageBytes + Encoding.UTF8.GetByteCount(one.Text) + Encoding.UTF8.GetByteCount(one.Heading));
        foreach (var some in passages.Index().Chunk(PassagesAtOnce))
            if (!await database.WriteAsync(sql => Store(sql, some), cancellationToken))
                return;

        bool Store(Sql sql, (int Index, Passage Item)[] some)
        {
            if (some[0].Index == 0)
            {
                // An attempt that was killed has been counted already.
                if (!Update(sql, job, $"bytes = 0"))
                    return false;
                quotas.TakeOfUser(sql, job.File.Owner, bytes);
                quotas.TakeOfCollection(sql, job.Collection, bytes);
            }
            if (!Update(sql, job, $"bytes = {bytes}, due = {queue.Claim}"))
                return false;
            // Another release may have cut that attempt's passages differently.
            sql.Run($"DELETE FROM passages WHERE entry = {job.Id} AND place BETWEEN {some[0].Index} AND {some[^1].Index}");
            PassageTable.Insert(sql, some.Select(one => new Row
            {
                ["entry"] = job.Id,
                ["place"] = one.Index,
                ["page"] = one.Item.Page,
                ["heading"] = one.Item.Heading,
                ["body"] = one.Item.Text,
            }));
            var next = willEmbed ? (FormattableString)$"due = {IndexQueue.ToEmbed}" : $"due = NULL, status = {FileStatus.Completed}";
            return some[^1].Index + 1 < passages.Count
                || Update(sql, job, $"passages = {passages.Count}, note = {warning}, stamp = {CollectionFiles.NewStamp()}, {next}");
        }
    }
}
