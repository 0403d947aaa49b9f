using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Documents.Search;
using Mesh.Store;

namespace Mesh.Features.Documents.Search;

/// <summary>A passage by its row.</summary>
public readonly record struct Hit(string Entry, int Place, float Score);

/// <summary>This router's index of one collection, in RAM. Each search first follows the database. Safe for concurrent use.</summary>
public sealed class CollectionIndex(Database database, string collection)
{
    private const int FilesAtOnce = 200, PassagesAtOnce = 5000;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<string, IndexedFile> _files = [];
    private PassageIndex _index = new();
    private (long Stamps, string? Embedder) _version;

    /// <summary>An estimate of its memory.</summary>
    public long Bytes { get; private set; }

    /// <param name="questions">Each with its vector, or an empty one.</param>
    /// <param name="embedder">Only its vectors count.</param>
    /// <returns>The best, in any order.</returns>
    public async Task<List<Hit>> SearchAsync(
        IReadOnlyList<(string Text, float[] Vector)> questions, string? embedder, AttributeFilter? filter, int count,
        CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await FollowAsync(embedder, cancellationToken);
            var all = questions.Select(question => _index.Score(question.Text, question.Vector)).ToArray();
            var best = new PriorityQueue<Hit, float>();
            foreach (var (entry, file) in _files.Where(pair => filter?.Matches(pair.Value.Attributes) != false))
                for (var place = 0; place < file.Count; place++)
                {
                    var score = 0f;
                    foreach (var scores in all)
                        score = Math.Max(score, scores[file.First + place]);
                    if (score > 0 && best.Count < count)
                        best.Enqueue(new(entry, place, score), score);
                    else if (score > 0)
                        best.EnqueueDequeue(new(entry, place, score), score);
                }
            return [.. best.UnorderedItems.Select(item => item.Element)];
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task FollowAsync(string? embedder, CancellationToken cancellationToken)
    {
        var stamps = await database.ReadAsync(
            sql => sql.Number($"SELECT CAST(SUM(stamp) AS BIGINT) FROM collection_files WHERE collection = {collection}"), cancellationToken);
        if (_version == (stamps, embedder))
            return;
        var stored = await database.SearchAsync(sql => sql.Query($"""
            SELECT id, stamp, passages, name, attributes, embedder = {embedder ?? "none"} AND embedded = passages
            FROM collection_files WHERE collection = {collection} AND stamp > 0 ORDER BY id
            """, row => new Entry(row.GetString(0), row.GetInt64(1), row.GetInt32(2), row.GetString(3), row.GetString(4), row.GetBoolean(5))),
            cancellationToken);
        foreach (var gone in _files.Keys.Except(stored.Select(entry => entry.Id)).ToList())
            _files.Remove(gone);
        // The words of removed files stay in the index until they are its greater part.
        if (2 * _files.Values.Sum(file => file.Count) < _index.Count)
        {
            _files.Clear();
            _index = new();
        }
        var (batch, passages) = (new List<Entry>(), 0);
        foreach (var entry in stored.Where(
            entry => _files.GetValueOrDefault(entry.Id) is not { } known || known.Version != (entry.Stamp, embedder)))
        {
            batch.Add(entry);
            if (batch.Count == FilesAtOnce || (passages += entry.Passages) > PassagesAtOnce)
            {
                await LoadAsync(batch, embedder, cancellationToken);
                (batch, passages) = ([], 0);
            }
        }
        await LoadAsync(batch, embedder, cancellationToken);
        (_version, Bytes) = ((stored.Sum(entry => entry.Stamp), embedder), _index.Bytes);
    }

    private async Task LoadAsync(List<Entry> entries, string? embedder, CancellationToken cancellationToken)
    {
        if (entries.Count == 0)
            return;
        var rows = (await database.SearchAsync(sql => sql.Query(
            $"SELECT entry, body, heading, vector FROM passages WHERE entry IN ({entries.Select(entry => entry.Id)}) ORDER BY entry, place",
            row => (Entry: row.GetString(0), Passage: new Passage(row.GetString(1), 0, row.GetString(2)), Vector: row[3] as byte[])),
                cancellationToken))
            .ToLookup(row => row.Entry);
        // One without all its rows was removed just now.
        foreach (var entry in entries.Where(entry => rows[entry.Id].Count() >= entry.Passages))
        {
            var first = _files.GetValueOrDefault(entry.Id)?.First ?? _index.Count;
            foreach (var (place, row) in rows[entry.Id].Take(entry.Passages).Index())
            {
                if (first + place == _index.Count)
                    _index.Add(entry.Name, row.Passage);
                _index.SetVector(first + place, entry.HasVectors && row.Vector is { } vector ? new(vector) : default);
            }
            _files[entry.Id] = new(first, entry.Passages, JsonElement.Parse(entry.Attributes), (entry.Stamp, embedder));
        }
    }

    private sealed record Entry(string Id, long Stamp, int Passages, string Name, string Attributes, bool HasVectors);

    /// <param name="First">The place of its first passage in the index.</param>
    private sealed record IndexedFile(int First, int Count, JsonElement Attributes, (long Stamp, string? Embedder) Version);
}
