namespace Mesh.Swarm.Units;

/// <summary>The state of one unit. Keys are short and made of <c>a-z 0-9 -</c>; a value is UTF-8 JSON of less than 1 MB.</summary>
public interface IUnitStore
{
    /// <returns>What the store holds now, also after a save that threw; null if there is no such key.</returns>
    Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken);

    /// <summary>Saves all changes or none. If it throws, either may have happened: the unit reads its state again.</summary>
    Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken);
}

/// <summary>A new value of a key. It is serialised only when a store asks for it.</summary>
public readonly record struct Change(string Key, object? Value)
{
    /// <returns>Null if the key is to be removed.</returns>
    public byte[]? ToBytes() => Value is null ? null : SwarmJson.Write(Value);
}
