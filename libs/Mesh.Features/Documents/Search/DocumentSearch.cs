using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Documents.Search;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Features.Encoders;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Documents.Search;

/// <summary>An index only proposes passages. Their text comes from the database, and only if the caller may read it at that moment.</summary>
public sealed class DocumentSearch(
    Database database, CollectionStore collections, FileStore files, ContentStore contents, IndexCache indexes, SearchModels encoders,
    TimeProvider time)
    : IDocuments
{
    /// <summary>In characters.</summary>
    public const int MaxQuestion = 4096;

    private const int DefaultResults = 10, RerankedResults = 20;

    /// <summary>A search goes on without a model that takes longer.</summary>
    private static readonly TimeSpan ModelTimeout = TimeSpan.FromSeconds(20);

    public async Task RequireAsync(Caller caller, IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        foreach (var id in ids)
            await collections.NoteUseAsync(await collections.GetAsync(caller, id, cancellationToken), cancellationToken);
    }

    public async Task<IReadOnlyList<FoundPassage>> SearchAsync(
        Caller caller, DocumentQuery query, IReadOnlyList<string> questions, CancellationToken cancellationToken)
    {
        await RequireAsync(caller, query.Collections, cancellationToken);
        questions = [.. questions.Where(text => !string.IsNullOrWhiteSpace(text))
            .Select(text => string.Concat(text.EnumerateRunes().TakeLast(MaxQuestion)))];
        if (questions.Count == 0)
            return [];
        var (embedder, count) = (encoders.ForPassages(), query.MaxResults ?? DefaultResults);
        var vectors = embedder is null ? null : await InTimeAsync(token => embedder.EmbedQuestionsAsync(questions, token), cancellationToken);
        (string, float[])[] asked = [.. questions.Select((text, i) => (text, vectors?[i] ?? []))];
        // The spare ones stand in for copies, and for the passages of files that have expired.
        var (hits, most) = (new List<Hit>(), Math.Max(2 * count, RerankedResults));
        foreach (var id in query.Collections.Distinct())
            hits.AddRange(await indexes.Of(id).SearchAsync(asked, embedder?.Identity, query.Filter, most, cancellationToken));
        var found = await database.ReadAsync(sql => Read(sql, caller, [.. hits.OrderByDescending(hit => hit.Score).Take(most)]), cancellationToken);
        if (query.Reranks && found.Count > 1)
            found = await RerankAsync(questions[0], found, Math.Max(count, RerankedResults), cancellationToken);
        return [.. found.Where(one => one.Score >= query.MinScore).Take(count)];
    }

    public async Task<IReadOnlySet<string>> FindSearchableAsync(
        Caller caller, IReadOnlyCollection<string> fileIds, CancellationToken cancellationToken) =>
        await database.ReadAsync(sql => fileIds.Chunk(200).SelectMany(ids =>
            sql.Query($"SELECT e.file FROM {Searchable(caller)} AND e.file IN ({ids})", row => row.GetString(0))).ToHashSet(), cancellationToken);

    public async Task<(string Name, byte[] Bytes)> ReadFileAsync(Caller caller, string fileId, CancellationToken cancellationToken)
    {
        var file = await files.GetAsync(caller, fileId, cancellationToken);
        return file.Bytes <= Document.MaxBytes ? (file.Name, await contents.ReadAllAsync(file, cancellationToken))
            : throw ApiErrors.Invalid(
                "file_id", $"The file '{file.Name}' has more than {Document.MaxBytes >> 20} MiB, which is the most that is read.");
    }

    private FormattableString Searchable(Caller caller, string more = "") => $"""
        collection_files e JOIN collections c ON c.id = e.collection JOIN files f ON f.id = e.file {Sql.Raw(more)}
        WHERE f.expires > {time.GetUtcNow().UtcTicks} AND {collections.ReadableBy(caller)}
        """;

    private List<FoundPassage> Read(Sql sql, Caller caller, List<Hit> hits)
    {
        if (hits.Count == 0)
            return [];
        var scores = hits.ToDictionary(hit => (hit.Entry, hit.Place), hit => hit.Score);
        var rows = sql.Query($"""
            SELECT e.id, p.place, e.collection, e.file, e.name, e.attributes, p.body, p.page, p.heading
            FROM {Searchable(caller, "JOIN passages p ON p.entry = e.id")}
                AND e.id IN ({hits.Select(hit => hit.Entry).Distinct()}) AND p.place IN ({hits.Select(hit => (object)hit.Place).Distinct()})
            ORDER BY e.id, p.place
            """, row => !scores.TryGetValue((row.GetString(0), row.GetInt32(1)), out var score) ? null : new FoundPassage(
            row.GetString(2), row.GetString(3), row.GetString(4), JsonElement.Parse(row.GetString(5)),
            new(row.GetString(6), row.GetInt32(7), row.GetString(8)), Math.Round(score, 6)));
        return [.. rows.OfType<FoundPassage>().OrderByDescending(one => one.Score).DistinctBy(one => (one.FileId, one.Passage))];
    }

    private async Task<List<FoundPassage>> RerankAsync(string question, List<FoundPassage> found, int count, CancellationToken cancellationToken)
    {
        string[] texts = [.. found.Take(count).Select(one => PassageIndex.TextOf(one.FileName, one.Passage))];
        return await InTimeAsync(token => encoders.RankAsync(question, texts, token), cancellationToken) is not { } scores ? found
            : [.. found.Zip(scores, (one, score) => one with { Score = Math.Round(score, 6) }).OrderByDescending(one => one.Score)];
    }

    private async Task<T?> InTimeAsync<T>(Func<CancellationToken, Task<T?>> ask, CancellationToken cancellationToken) where T : class
    {
        using var deadline = new Deadline(ModelTimeout, time, cancellationToken);
        try
        {
            return await ask(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            return null;
        }
    }
}
