namespace Mesh.Store;

/// <param name="MaxEntries">Older ones are deleted.</param>
public sealed record JournalTopic(string Name, int MaxEntries);

/// <summary>Appends this router's entries to the <see cref="SharedJournal"/>, in their order and in batches. Safe for concurrent use.</summary>
public sealed class JournalWriter(Database database, TimeProvider time, ILogger<JournalWriter> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log)
{
    /// <summary>While the database is down, further entries stay with this router. Half of the room is kept for urgent ones.</summary>
    public const int MaxUnwritten = 32_768;

    private const int MaxBatch = 500, TrimEntries = 256;

    private readonly Queue<Entry> _unwritten = new();
    private readonly Dictionary<JournalTopic, int> _written = [];
    private int _urgent;

    public bool HasUrgent => Volatile.Read(ref _urgent) > 0;

    protected override bool FlushesAtStop => true;

    protected override bool MayRest => true;

    /// <param name="entry">It is serialized later, so it must not change.</param>
    public void Add(JournalTopic topic, object entry, bool isUrgent)
    {
        lock (_unwritten)
        {
            if (_unwritten.Count >= (isUrgent ? MaxUnwritten : MaxUnwritten / 2))
                return;
            _unwritten.Enqueue(new(topic, entry, isUrgent));
            _urgent += isUrgent ? 1 : 0;
        }
        _ = Wake();
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        Entry[] all;
        lock (_unwritten)
            all = [.. _unwritten];
        foreach (var batch in all.Chunk(MaxBatch))
        {
            await database.WriteAsync(sql => Write(sql, batch), cancellationToken);
            lock (_unwritten)
                for (var i = 0; i < batch.Length; i++)
                    _urgent -= _unwritten.Dequeue().IsUrgent ? 1 : 0;
            foreach (var entry in batch)
                _written[entry.Topic] = _written.GetValueOrDefault(entry.Topic) + 1;
        }
    }

    /// <summary>The lock makes numbers appear in their order, so a reader passes over none.</summary>
    private void Write(Sql sql, Entry[] batch)
    {
        sql.Lock(Tables.Journal.Name);
        Tables.Journal.Insert(sql, batch.Select(entry => SharedJournal.RowOf(entry.Topic, entry.Value)));
        // The first write trims too, since a router may not live long.
        foreach (var (topic, count) in batch.CountBy(entry => entry.Topic))
            if (!_written.TryGetValue(topic, out var before) || (before + count) / TrimEntries > before / TrimEntries)
                sql.Run($"""
                    DELETE FROM router_journal WHERE topic = {topic.Name} AND number <=
                        (SELECT number FROM router_journal WHERE topic = {topic.Name} ORDER BY number DESC LIMIT 1 OFFSET {topic.MaxEntries})
                    """);
    }

    private sealed record Entry(JournalTopic Topic, object Value, bool IsUrgent);
}
