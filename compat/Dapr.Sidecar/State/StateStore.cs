using Dapr.Sidecar.Actors;
using Dapr.Sidecar.Components;
using Dapr.Sidecar.Storage;
using Microsoft.Data.Sqlite;

namespace Dapr.Sidecar.State;

internal sealed record StateEntry(byte[] Value, string ETag, DateTimeOffset? Expires);

/// <param name="ETag">Write only over this version; empty is any.</param>
/// <param name="FirstWrite">Without an ETag: only where nothing is yet.</param>
internal sealed record StateWrite(string Key, byte[]? Value, string? ETag = null, bool FirstWrite = false, TimeSpan? Ttl = null)
{
    public bool IsDelete => Value is null;
}

internal sealed class ETagMismatch() : Exception("possible etag mismatch. error from state store");

/// <summary>One state component: keys with values, versions and times to live, in the tables of daprd's state.sqlite. An acknowledged write is on disk.</summary>
internal sealed class StateStore : IAsyncDisposable
{
    private readonly Database _database;
    private readonly StateTable _table;
    private readonly PeriodicTimer? _cleanup;
    private readonly Task _cleaning = Task.CompletedTask;

    /// <exception cref="FormatException">The component names a table or an interval that cannot be.</exception>
    public StateStore(Component component, Database database)
    {
        (Component, _database, _table) = (component, database, new(component));
        _database.WriteAsync(connection =>
        {
            _table.Create(connection);
            FormatOne.Move(connection, _table);
        }).GetAwaiter().GetResult();
        if (CleanupIntervalOf(component) is { } interval)
            _cleaning = CleanAsync(_cleanup = new(interval));
    }

    public Component Component { get; }

    public StateEntry? Get(string key) => _database.Read(c => _table.Find(c, key));

    public IReadOnlyList<(string Key, StateEntry? Entry)> GetMany(IEnumerable<string> keys) =>
        _database.Read(c => keys.Select(k => (k, _table.Find(c, k))).ToArray());

    /// <summary>All or none of the writes.</summary>
    /// <exception cref="ETagMismatch">One of them met another version.</exception>
    public Task WriteAsync(IReadOnlyList<StateWrite> writes, CancellationToken cancellationToken) => _database.WriteAsync(connection =>
    {
        foreach (var write in writes)
            Apply(connection, write);
    }, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        _cleanup?.Dispose();
        await _cleaning;
        await _database.DisposeAsync();
    }

    /// <summary>As with daprd, what has ended stays in the file unless the component names an interval above 0.</summary>
    private static TimeSpan? CleanupIntervalOf(Component component) => component.Metadata.GetValueOrDefault("cleanupInterval") switch
    {
        null or "" or "0" or ['-', ..] => null,
        var text when DaprTime.TryParseDuration(text, out var span) && span.TotalDays < 40 => span.TotalMilliseconds >= 1 ? span : null,
        var text => throw new FormatException($"The component '{component.Name}' has the cleanupInterval '{text}'; it takes a duration such as 10m, below 40 days."),
    };

    private async Task CleanAsync(PeriodicTimer timer)
    {
        // One that fails is made up for by the next.
        while (await timer.WaitForNextTickAsync())
            await _database.WriteAsync(_table.DeleteEnded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Apply(SqliteConnection connection, StateWrite write)
    {
        var conditional = !string.IsNullOrEmpty(write.ETag);
        if (conditional || write.FirstWrite)
        {
            var present = _table.Find(connection, write.Key);
            if (conditional ? present?.ETag != write.ETag : present is not null && !write.IsDelete)
                throw new ETagMismatch();
        }
        if (write.Value is null)
            _table.Delete(connection, write.Key);
        else
            _table.Put(connection, write.Key, write.Value, write.Ttl);
    }
}
