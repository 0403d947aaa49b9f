using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>Gives a store's blocks to other replicas, and takes theirs, in the form of their files.</summary>
/// <param name="save">Brings to the store what the cells hold of a text.</param>
internal sealed class BlockExchange(BlockStore store, MemoryKind memory, Func<ReadOnlyMemory<int>, Task> save, TimeProvider time)
    : ISavedStates, IDisposable
{
    /// <summary>The next turn goes on after the answer, or from a checkpoint within so many tokens of the prompt's last one.</summary>
    private const int Opening = 24;

    private const int MaxArriving = 4;

    /// <summary>A sender may die or give up in the middle of a block.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), WriteDelay = TimeSpan.FromSeconds(1);

    private readonly List<Arrival> _arriving = [];

    public async Task<IReadOnlyList<SavedBlock>> ListAsync(ReadOnlyMemory<int> text, CacheScope scope, CancellationToken cancellationToken)
    {
        await Task.WhenAll(store.Opened, save(text)).WaitAsync(cancellationToken);
        var trail = store.Follow(text.Span, scope, block => block.MayBeSavedFor(scope.Owner));
        var checkpoints = trail.CheckpointsToSave().TakeLast(3).ToArray();
        if (checkpoints is [var earlier, var ofPrompt, _] && ofPrompt.End - earlier.End > Opening)
            checkpoints = checkpoints[1..];
        var (list, reach) = (new List<SavedBlock>(), 0);
        var rows = trail.Rows.Where(block => !memory.HasState || block.Start < checkpoints.LastOrDefault()?.End);
        foreach (var block in checkpoints.Concat(rows).OrderBy(block => block.Depth).TakeWhile(store.Exists))
        {
            if (block.Kind == BlockKind.Checkpoint || !memory.HasState)
                reach = Math.Min(block.End, trail.Covered);
            list.Add(new(block.Name, BlockFile.LengthOf(block), reach));
        }
        return list;
    }

    public bool Has(UInt128 name) => store.Find(name) is { MayBeSaved: true } block && store.Exists(block);

    public bool TryRead(UInt128 name, long offset, Span<byte> into)
    {
        if (store.Find(name) is not { MayBeSaved: true } block || offset < 0 || offset > BlockFile.LengthOf(block) - into.Length)
            return false;
        using var state = store.Share(block);
        if (state is null)
            return TryRead(block.Path, offset, into);
        var head = BlockFile.HeadOf(block, store.Model, state.Bytes);
        var ofHead = (int)Math.Clamp(head.Length - offset, 0, into.Length);
        head.AsSpan((int)Math.Min(offset, head.Length), ofHead).CopyTo(into);
        new StateCursor(state.Bytes, Math.Max(0, offset - head.Length)).Next(into.Length - ofHead).CopyTo(into[ofHead..]);
        return true;
    }

    public bool TryWrite(UInt128 name, long bytes, long offset, ReadOnlySpan<byte> part)
    {
        if (bytes <= 0 || bytes > int.MaxValue || offset < 0 || offset > bytes - part.Length)
            return false;
        try
        {
            if (!TryAppend(name, bytes, offset, part, out var whole))
                return false;
            using (whole)
                return whole is null || Store(name, whole.Bytes);
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            return false;
        }
    }

    public void Dispose() => Abandon(_ => true);

    private static bool TryRead(string? path, long offset, Span<byte> into)
    {
        try
        {
            using var file = BlockFiles.OpenRead(path ?? throw new FileNotFoundException());
            file.Position = offset;
            file.ReadExactly(into);
            return true;
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            return false;
        }
    }

    /// <param name="whole">Set by the last part.</param>
    private bool TryAppend(UInt128 name, long bytes, long offset, ReadOnlySpan<byte> part, out Arrival? whole)
    {
        whole = null;
        lock (_arriving)
        {
            if (offset == 0)
            {
                Abandon(other => other.Name == name);
                while (_arriving.Count >= MaxArriving)
                    Abandon(_arriving[0].Equals);
                if (bytes + _arriving.Sum(other => (long)other.Bytes.Length) > store.Room.Total)
                    return false;
                _arriving.Add(new(name, new((nuint)bytes), time.CreateTimer(_ => Abandon(other => other.Name == name), null, Patience, Patience)));
            }
            if (_arriving.Find(other => other.Name == name) is not { } arrival || (arrival.Filled, (long)arrival.Bytes.Length) != (offset, bytes))
                return false;
            part.CopyTo(new StateCursor(arrival.Bytes, offset).Next(part.Length));
            arrival.Timer.Change(Patience, Patience);
            if ((arrival.Filled += part.Length) == bytes)
                _arriving.Remove(whole = arrival);
            return true;
        }
    }

    private unsafe bool Store(UInt128 name, NativeBlock file)
    {
        using var stream = new UnmanagedMemoryStream(file.Address, (long)file.Length);
        var (block, state) = BlockFile.Read(stream, store.Model, name);
        store.AddCopy(block, state);
        store.WriteSoon(WriteDelay);
        return Has(name);
    }

    private void Abandon(Predicate<Arrival> isOver)
    {
        lock (_arriving)
        {
            _arriving.FindAll(isOver).ForEach(arrival => arrival.Dispose());
            _arriving.RemoveAll(isOver);
        }
    }

    private sealed record Arrival(UInt128 Name, NativeBlock Bytes, ITimer Timer) : IDisposable
    {
        public long Filled { get; set; }

        public void Dispose()
        {
            Timer.Dispose();
            Bytes.Dispose();
        }
    }
}
