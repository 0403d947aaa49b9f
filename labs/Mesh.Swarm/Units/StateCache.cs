namespace Mesh.Swarm.Units;

/// <summary>A unit's state in memory. It never differs from the store between two calls: after a change that failed, it is read again.</summary>
internal sealed class StateCache<T>(IUnitStore store, Func<CancellationToken, Task<T>> load) where T : class
{
    private T? _state;

    public async ValueTask<T> GetAsync(CancellationToken cancellationToken) => _state ??= await load(cancellationToken);

    /// <param name="change">Changes the state and returns what to save; nothing if it changed nothing.</param>
    public async ValueTask<T> ChangeAsync(Func<T, IReadOnlyList<Change>> change, CancellationToken cancellationToken)
    {
        var state = await GetAsync(cancellationToken);
        _state = null;
        if (change(state) is { Count: > 0 } changes)
            await store.SaveAsync(changes, cancellationToken);
        return _state = state;
    }
}
