using Mesh.Store;

namespace Mesh.Accounts.Keys;

/// <summary>The first router's <see cref="FirstKeys"/> hold for all. A new folder would otherwise count every present key among them.</summary>
public sealed class SharedFirstKeys(
    ApiKeys keys, IStateStore store, TimeProvider time, ILogger<SharedFirstKeys> log)
    : SharedLoop(TimeSpan.FromSeconds(2), time, log)
{
    private readonly TimeProvider _time = time;
    private bool _isRead;

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        if (_isRead || !keys.AreInUse)
            return;
        var first = new Note([.. keys.NotedFirst]);
        var stored = first;
        await store.UpdateAsync<Note>("first-keys", found => (stored = found ?? first) == first ? first : null, _time, cancellationToken);
        (keys.First, _isRead) = (stored.Ids.ToHashSet(), true);
    }

    private sealed record Note(string[] Ids);
}
