namespace Mesh.Contracts.Steps;

/// <summary>A piece of what a model has computed for a text: the attention state of some tokens, or a checkpoint.</summary>
/// <param name="Name">A hash over the model, all tokens up to its end, and the owner of a private block. It is the same on every machine.</param>
/// <param name="Bytes">Its length as it is sent, above 0.</param>
/// <param name="Tokens">With this block and those before it in a list, a replica need not read so many tokens of the text.</param>
public readonly record struct SavedBlock(UInt128 Name, long Bytes, int Tokens);

/// <summary>
/// The prompt cache of one replica, for copying conversations to another. It gives and takes only what may be saved
/// (<see cref="CacheScope.SavedLength"/>). Safe for concurrent use.
/// </summary>
public interface ISavedStates
{
    /// <summary>The blocks that a replica needs to go on with a text, in the order to send them; empty where this one has none.</summary>
    /// <remarks>Each is public, or the scope's own.</remarks>
    Task<IReadOnlyList<SavedBlock>> ListAsync(ReadOnlyMemory<int> text, CacheScope scope, CancellationToken cancellationToken);

    bool Has(UInt128 name);

    /// <summary>Fills <paramref name="into"/> with a part of a block. It may wait for the disk.</summary>
    /// <returns>False: the block is gone, or is not so long.</returns>
    bool TryRead(UInt128 name, long offset, Span<byte> into);

    /// <summary>Takes the next part of a block, from offset 0 on and without gaps. The last part checks the block and stores it.</summary>
    /// <returns>False: there is no room, the part is out of order, or the block is damaged or of another model. Send no more.</returns>
    bool TryWrite(UInt128 name, long bytes, long offset, ReadOnlySpan<byte> part);
}
