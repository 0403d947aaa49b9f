using Mesh.Contracts.Timing;
using Mesh.Documents.Search;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Encoders;
using Mesh.Store;

namespace Mesh.Features.Documents.Indexing;

/// <summary>Stores the vectors of a file's passages, a few at a time, so that a kill loses little and other users get their turn.</summary>
public sealed class VectorWriter(Database database, TimeProvider time)
{
    private const int PassagesAtOnce = 16, WindowTokens = 128;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2), RetryPause = TimeSpan.FromMinutes(10);

    /// <summary>Without an embedder, or if it fails, the file is complete as it is: its words can be searched.</summary>
    /// <returns>False: the embedder has failed.</returns>
    public async Task<bool> WriteSomeAsync(IndexJob job, PassageEmbedder? embedder, CancellationToken cancellationToken)
    {
        var first = job.Embedder == embedder?.Identity ? job.Embedded : 0;
        if (embedder is null || first >= job.Passages)
        {
            await EndAsync(job, Sql.Raw("NULL"), cancellationToken);
            return true;
        }
        var end = Math.Min(job.Passages, first + PassagesAtOnce);
        var texts = await database.ReadAsync(sql => sql.Query(
            $"SELECT body, page, heading FROM passages WHERE entry = {job.Id} AND place >= {first} AND place < {end} ORDER BY place",
            row => PassageIndex.TextOf(job.File.Name, new(row.GetString(0), row.GetInt32(1), row.GetString(2)))), cancellationToken);
        if (texts.Count == 0 || await EmbedAsync(embedder, texts, cancellationToken) is not { } vectors)
        {
            // Others go first next time, in case it is this file that the model refuses.
            await EndAsync(job, $"{(time.GetUtcNow() + RetryPause).UtcTicks}", cancellationToken);
            return texts.Count == 0;
        }
        var next = end < job.Passages ? (FormattableString)$"due = {Math.Min(job.Due, IndexQueue.ToEmbedAgain)}"
            : $"due = NULL, status = {FileStatus.Completed}, stamp = {CollectionFiles.NewStamp()}";
        await database.WriteAsync(sql =>
        {
            if (sql.Run($"""
                UPDATE collection_files SET embedder = {embedder.Identity}, embedded = {end}, {next}
                WHERE id = {job.Id} AND embedder = {job.Embedder} AND embedded = {job.Embedded}
                """) == 0)
                return;
            foreach (var (i, vector) in vectors.Index())
                sql.Run($"UPDATE passages SET vector = {vector.Values} WHERE entry = {job.Id} AND place = {first + i}");
        }, cancellationToken);
        return true;
    }

    private Task<int> EndAsync(IndexJob job, FormattableString due, CancellationToken cancellationToken) => database.WriteAsync(
        sql => sql.Run($"UPDATE collection_files SET status = {FileStatus.Completed}, due = {due} WHERE id = {job.Id}"), cancellationToken);

    /// <summary>Small models attend mostly to a text's start. So a passage's vector is the mean of those of its sentences.</summary>
    private async Task<PackedVector[]?> EmbedAsync(PassageEmbedder embedder, List<string> texts, CancellationToken cancellationToken)
    {
        var windows = texts.SelectMany((text, i) => Passages.Of(new(text, [new(0)]), WindowTokens).Select(one => (Passage: i, one.Text))).ToList();
        using var deadline = new Deadline(Timeout, time, cancellationToken);
        try
        {
            var vectors = await embedder.EmbedPassagesAsync(windows.Select(window => window.Text), deadline.Token);
            return vectors?.Zip(windows).GroupBy(one => one.Second.Passage, one => one.First).Select(PackedVector.Of).ToArray();
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            return null;
        }
    }
}
