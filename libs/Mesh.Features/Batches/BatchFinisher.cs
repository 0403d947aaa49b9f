using System.IO.Pipelines;
using System.Text;
using Mesh.Features.Documents.Files;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Makes the result files of a batch that has closed, and then deletes its lines. To do it twice at once does no harm.</summary>
internal sealed class BatchFinisher(Database database, BatchStore store, FileStore files, ContentStore contents, TimeProvider time)
{
    private const int PageLines = 500, PageChars = 1 << 20;

    /// <summary>Both files and the last status are one transaction.</summary>
    public Task FinishAsync(Batch batch, CancellationToken cancellationToken)
    {
        var status = batch.Status == BatchStatus.Cancelling ? BatchStatus.Cancelled
            : batch.Started is null || batch.Done < batch.Total ? BatchStatus.Expired
            : BatchStatus.Completed;
        return ReceiveAsync(failed: false, output => ReceiveAsync(failed: true, errors => store.ChangeAsync(batch.Id, (sql, old) =>
            old.Ended is not null || old.Owner != batch.Owner ? old : old with
            {
                Status = status,
                Ended = time.GetUtcNow().UtcTicks,
                Due = 0,
                Bytes = 0,
                Failed = old.Total - old.Completed,
                OutputFile = Keep(sql, output, "output"),
                ErrorFile = Keep(sql, errors, "error"),
            }, cancellationToken)));

        string? Keep(Sql sql, Upload upload, string kind) =>
            upload.Bytes == 0 ? null : files.Add(sql, upload, $"{batch.Id}_{kind}.jsonl", "batch_output", batch.Lifetime, null).Id;

        async Task<Batch?> ReceiveAsync(bool failed, Func<Upload, Task<Batch?>> keep)
        {
            var pipe = new Pipe();
            var writing = WriteAsync(batch, status, failed, pipe.Writer, cancellationToken);
            try
            {
                return await contents.ReceiveAsync(batch.Owner, pipe.Reader.AsStream(), long.MaxValue, keep, cancellationToken, isCounted: true);
            }
            finally
            {
                await pipe.Reader.CompleteAsync();
                await writing;
            }
        }
    }

    /// <summary>A page at a time, so that it holds up no other write.</summary>
    public async Task DeleteLinesAsync(string id, CancellationToken cancellationToken)
    {
        while (await store.ChangeAsync(id, (sql, batch) => sql.Run($"""
            DELETE FROM batch_lines WHERE batch = {id} AND place IN (SELECT place FROM batch_lines WHERE batch = {id} LIMIT {PageLines})
            """) > 0 ? batch : batch with { Due = null, Bytes = 0 }, cancellationToken) is { Due: not null })
        {
        }
    }

    private async Task WriteAsync(Batch batch, string status, bool failed, PipeWriter file, CancellationToken cancellationToken)
    {
        try
        {
            // The lines of a file that was not checked to its end are not all there.
            for (var after = 0; batch.Started is not null && await database.ReadAsync(sql => ReadPage(sql, after), cancellationToken) is [_, ..] page;)
            {
                page.ForEach(line => Encoding.UTF8.GetBytes($"{line.Json}\n", file));
                after = page[^1].Place;
                if ((await file.FlushAsync(cancellationToken)).IsCompleted)
                    break;
            }
            await file.CompleteAsync();
        }
        catch (Exception fault)
        {
            // The reader throws it, and so keeps no part of the file.
            await file.CompleteAsync(fault);
        }

        List<(int Place, string Json)> ReadPage(Sql sql, int after)
        {
            var chars = 0;
            return [.. sql.Stream($"""
                SELECT place, custom_id, result FROM batch_lines
                WHERE batch = {batch.Id} AND place > {after} AND (failed OR due IS NOT NULL) = {failed} ORDER BY place LIMIT {PageLines}
                """, row => (Place: row.GetInt32(0), Json: row.GetString(2) is { Length: > 0 } result ? result
                    : new BatchLine(batch.Id, row.GetInt32(0), row.GetString(1), "", "").WithoutReply($"batch_{status}",
                        $"The batch {(status == BatchStatus.Cancelled ? "was cancelled" : "expired")} before this request had an answer.")))
                .TakeWhile(line => (chars += line.Json.Length) - line.Json.Length < PageChars)];
        }
    }
}
