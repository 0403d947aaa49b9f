using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Store;

/// <summary>
/// What routers note about their answers, for a restart and for each other: hashes and ids, never texts.
/// Each router follows all of it and keeps it in RAM, because a request is searched for every one of its parts.
/// An entry may arrive twice, also at its writer. Safe for concurrent use.
/// </summary>
public sealed class SharedJournal(Database database, JournalWriter writer, TimeProvider time, ILogger<SharedJournal> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log)
{
    private const int PageSize = 2000;

    /// <summary>After one request has waited so long in vain, none waits until the database answers again.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>A lone router takes requests before it has read the journal.</summary>
    private static readonly TimeSpan MaxFirstWait = TimeSpan.FromSeconds(20);

    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private readonly ConcurrentDictionary<string, Action<string>> _followers = [];
    private volatile bool _isLoaded;
    private long _last;

    /// <summary>It has been read to its end at least once.</summary>
    public bool IsLoaded => _isLoaded;

    /// <summary>False: other routers may know more than this one.</summary>
    public bool IsCurrent => _isLoaded && !IsFailing;

    /// <summary>Only another router of the same folder could add to a file, so that is read only when a request needs it.</summary>
    protected override bool MayRest => !database.IsShared;

    public static Row RowOf(JournalTopic topic, object entry) => new() { ["topic"] = topic.Name, ["entry"] = JsonSerializer.Serialize(entry, Json) };

    /// <summary>Call it before the router starts.</summary>
    public void Follow<T>(JournalTopic topic, Action<T> apply) where T : class => _followers[topic.Name] = json =>
    {
        try
        {
            if (JsonSerializer.Deserialize<T>(json, Json) is { } entry)
                apply(entry);
        }
        catch (JsonException)
        {
            // A newer release wrote it.
        }
    };

    /// <param name="isUrgent">A router that missed it would be too lax, so <see cref="SettleAsync"/> waits for it.</param>
    public void Add(JournalTopic topic, object entry, bool isUrgent) => writer.Add(topic, entry, isUrgent);

    /// <summary>Waits until the urgent entries are written, unless the database is down.</summary>
    public async ValueTask SettleAsync(CancellationToken cancellationToken)
    {
        if (writer.HasUrgent && !writer.IsFailing)
            await writer.RunRoundAsync(MaxWait, cancellationToken);
    }

    /// <summary>Applies all that was written before this call.</summary>
    /// <returns>False: the database is down.</returns>
    public async ValueTask<bool> CatchUpAsync(CancellationToken cancellationToken) =>
        !IsFailing && await RunRoundAsync(_isLoaded || database.IsShared ? MaxWait : MaxFirstWait, cancellationToken);

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var page = await database.ReadAsync(sql => sql.Query($"""
                SELECT number, topic, entry FROM router_journal WHERE number > {_last} ORDER BY number LIMIT {PageSize};
                SELECT COALESCE(MAX(number), 0), '', '' FROM router_journal
                """, row => (Number: row.GetInt64(0), Topic: row.GetString(1), Json: row.GetString(2))), cancellationToken);
            // The database was restored or made anew, and gives its numbers again.
            if (page[^1].Number < _last)
            {
                _last = 0;
                continue;
            }
            foreach (var (number, topic, json) in page[..^1])
            {
                _last = number;
                _followers.GetValueOrDefault(topic)?.Invoke(json);
            }
            if (page.Count <= PageSize)
                break;
        }
        _isLoaded = true;
    }
}
