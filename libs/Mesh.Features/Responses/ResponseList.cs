using System.Collections.Concurrent;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Responses;

/// <summary>Notes whose each stored response is, because a state store cannot list its keys. No answer waits for it. Safe for concurrent use.</summary>
public sealed class ResponseList(ISqlStore store, TimeProvider time, ILogger<ResponseList> log) : SharedLoop(TimeSpan.FromSeconds(2), time, log)
{
    private const int MaxWaiting = 10_000, RowsPerInsert = 50;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(20);

    private readonly TimeProvider _time = time;
    private readonly ConcurrentQueue<FormattableString> _waiting = new();

    protected override bool FlushesAtStop => true;

    protected override bool MayRest => _waiting.IsEmpty;

    public void Add(string id, StoredResponse response, DateTimeOffset expires)
    {
        if (_waiting.Count < MaxWaiting && Caller.IdOf(response.Owner, response.KeyFingerprint) is { } owner)
            _waiting.Enqueue($"({id}, {owner}, {expires.UtcTicks})");
        _ = Wake();
    }

    public Task<List<string>> ReadOwnersAsync(CancellationToken cancellationToken) =>
        QueryAsync($"SELECT DISTINCT owner FROM user_responses WHERE expires > {_time.GetUtcNow().UtcTicks}", cancellationToken);

    /// <summary>Some of these responses may be gone.</summary>
    public Task<List<string>> ReadAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken) =>
        QueryAsync($"SELECT id FROM user_responses WHERE owner IN ({owners}) ORDER BY expires", cancellationToken);

    public Task RemoveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        QueryAsync($"DELETE FROM user_responses WHERE id IN ({ids})", cancellationToken);

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        if (_waiting.ToArray() is not [_, ..] rows)
            return;
        await store.RunAsync(sql =>
        {
            sql.InTransaction(() =>
            {
                foreach (var some in rows.Chunk(RowsPerInsert))
                    sql.Run($"INSERT INTO user_responses VALUES {some} ON CONFLICT DO NOTHING");
                sql.Run($"DELETE FROM user_responses WHERE expires <= {_time.GetUtcNow().UtcTicks}");
            });
            return true;
        }, cancellationToken);
        for (var i = 0; i < rows.Length; i++)
            _waiting.TryDequeue(out _);
    }

    private async Task<List<string>> QueryAsync(FormattableString text, CancellationToken cancellationToken) =>
        _waiting.IsEmpty || await RunRoundAsync(FlushTimeout, cancellationToken)
            ? await store.SearchAsync(sql => sql.Query(text, row => row.GetString(0)), cancellationToken)
            : throw new StateStoreException("The list of stored responses cannot be written.");
}
