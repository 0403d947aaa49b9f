using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>Bytes of RAM that a lane leaves to the store.</summary>
/// <param name="Checkpoints">For those inside prompts.</param>
/// <param name="Conversations">For all other blocks.</param>
/// <param name="Total">For both together.</param>
internal readonly record struct StoreRoom(long Checkpoints, long Conversations, long Total);

/// <summary>
/// The prompt cache of one expert: all that it has computed and keeps outside the cells, in RAM and on disk.
/// The least recently used blocks go first. Safe for concurrent use, and no lock is held while the disk works.
/// </summary>
/// <param name="model">See <see cref="PromptCacheIdentity"/>.</param>
internal sealed partial class BlockStore(UInt128 model, MemoryKind memory, TimeProvider time) : IDisposable
{
    /// <summary>So many tokens are copied back in about the time that one takes to decode.</summary>
    public const int CopiedPerDecoded = 256;

    private const int MaxInRam = 4096;

    private readonly Lock _gate = new();
    private readonly BlockIndex _index = new(memory);
    private readonly HashSet<Block> _checkpoints = [], _conversations = [];
    private readonly Dictionary<object, StoreRoom> _rooms = [];
    private long _checkpointBytes, _conversationBytes, _trimmedBytes, _longestCopy, _stamp, _pulse;
    private bool _isDisposed;

    public UInt128 Model => model;

    /// <summary>In RAM.</summary>
    public long Bytes => Volatile.Read(ref _checkpointBytes) + Volatile.Read(ref _conversationBytes);

    /// <summary>Without the blocks of a save that is under way, which may only pass through RAM.</summary>
    public long KeptBytes => Math.Min(Bytes, Volatile.Read(ref _trimmedBytes));

    /// <summary>Grows while blocks are copied, so that a long copy is not taken for a hang.</summary>
    public long Pulse => Volatile.Read(ref _pulse);

    public StoreRoom Room
    {
        get
        {
            lock (_gate)
                return _rooms.Values.Aggregate(default(StoreRoom), (a, b) =>
                    new(a.Checkpoints + b.Checkpoints, a.Conversations + b.Conversations, a.Total + b.Total));
        }
    }

    /// <param name="age">Since the conversation's last step.</param>
    public BlockUse NewUse(bool isForDisk = false, TimeSpan age = default) =>
        new(Interlocked.Increment(ref _stamp), time.GetUtcNow() - age, isForDisk);

    /// <summary>What was only read ahead counts as older than all else, so it leaves first.</summary>
    public BlockUse NewUse(CacheScope scope, bool isForDisk = false, TimeSpan age = default) =>
        NewUse(isForDisk, age) is var use && scope.IsAhead ? use with { Stamp = long.MinValue + use.Stamp } : use;

    /// <summary>The block for the state after a text. One that holds all of its text can be cut anywhere, so it is listed at the start.</summary>
    public Block CheckpointOf(ReadOnlySpan<int> text, CacheScope scope)
    {
        var (parent, start, _) = memory.FirstSaved(text.Length) == 0 ? new(model, 0, 0) : BlockIndex.PlacesOf(model, text)[^1];
        return new(BlockKind.Checkpoint, parent, start, [.. text[start..]], scope);
    }

    /// <param name="counts">Null: all blocks do.</param>
    public Trail Follow(ReadOnlySpan<int> text, CacheScope scope, Predicate<Block>? counts = null)
    {
        var places = BlockIndex.PlacesOf(model, text);
        lock (_gate)
            return _index.Follow(places, text, scope, counts);
    }

    /// <summary>The checkpoint that leads furthest into a start of the trail's text, and how far. Null and 0: there is none.</summary>
    public (Block? Block, int Length) LatestIn(Trail trail, ReadOnlySpan<int> text)
    {
        var (latest, reach) = ((Block?)null, 0);
        foreach (var (block, common) in trail.States)
            if (block.Kind == BlockKind.Checkpoint && ImageCells.WholeLength(text[..Math.Min(common, text.Length)]) is var length
                && (length > reach || (length == reach && block.End < latest?.End))
                && length > block.End / CopiedPerDecoded && memory.CanCut(memory.FirstSaved(block.End), block.End, length))
                (latest, reach) = (block, length);
        return (latest, reach);
    }

    public Block? Find(UInt128 name)
    {
        lock (_gate)
            return _index.Find(name);
    }

    /// <summary>Marks as used the block that makes this one needless, and gives it the scores that it lacks.</summary>
    /// <returns>False: there is none.</returns>
    public bool TryUse(Block wanted, BlockUse use)
    {
        List<Block> covering;
        lock (_gate)
            covering = _index.Covering(wanted);
        if (covering.Find(block => wanted.IsOfPrompt ? block is { State: not null, IsOfPrompt: true } : Exists(block)) is not { } found)
            return false;
        lock (_gate)
            for (var i = 0; i < wanted.Scores.Length; i++)
                if (float.IsNaN(found.Scores[i]))
                    found.Scores[i] = wanted.Scores[i];
        return Use(found, use);
    }

    /// <returns>False: it has left the store.</returns>
    public bool Use(Block block, BlockUse use)
    {
        lock (_gate)
        {
            if (!Holds(block))
                return false;
            block.Stamp = Math.Max(block.Stamp, use.Stamp);
            if (use.IsForDisk)
                PlanWrite(block, use.Time > block.Used ? use.Time : block.Used);
            return true;
        }
    }

    /// <summary>Takes the state over. <see cref="Trim"/> must follow.</summary>
    public void Add(Block block, NativeBlock state, BlockUse use)
    {
        Interlocked.Increment(ref _pulse);
        lock (_gate)
        {
            if (_isDisposed)
            {
                state.Dispose();
                return;
            }
            foreach (var shorter in _index.CoveredBy(block))
                Replace(shorter, block);
            (block.State, block.Bytes, block.Stamp) = (new(state), (long)state.Length, use.Stamp);
            _index.Add(block);
            (block.IsOfPrompt ? _checkpoints : _conversations).Add(block);
            (block.IsOfPrompt ? ref _checkpointBytes : ref _conversationBytes) += block.RamBytes;
            Use(block, use);
        }
    }

    /// <summary>Adds a block from another replica. Those before it count as used, and get room even if this cache is still small.</summary>
    public void AddCopy(Block block, NativeBlock state)
    {
        var use = NewUse(isForDisk: true);
        lock (_gate)
        {
            Add(block, state, use);
            var owner = block.Scope.Owner;
            var chain = _index.ChildrenOf(block.Parent).FindAll(other => other.MayBeSavedFor(owner) && other.Tokens.AsSpan().StartsWith(block.Tokens));
            for (var before = _index.Before(block, owner); before is not null; before = _index.Before(before, owner))
                chain.Add(before);
            chain.ForEach(other => Use(other, use));
            _longestCopy = Math.Max(_longestCopy, chain.Sum(other => other.RamBytes));
        }
        Trim(mayWait: true);
    }

    /// <returns>Null: it is not in RAM.</returns>
    public SharedState? Share(Block block)
    {
        lock (_gate)
            return block.State?.Share();
    }

    /// <inheritdoc cref="Trim" path="/param"/>
    public void SetRoom(object lane, StoreRoom room, bool mayWait)
    {
        lock (_gate)
            _rooms[lane] = room;
        Trim(mayWait);
    }

    /// <summary>Frees RAM down to its room.</summary>
    /// <param name="mayWait">Blocks that are meant for the disk are written first. Otherwise they are lost, and read again later.</param>
    /// <param name="coming">Bytes of a checkpoint that needs room.</param>
    public void Trim(bool mayWait, long coming = 0)
    {
        if (TryTrim(coming, keepsUnwritten: true))
            return;
        if (mayWait)
            WriteNow();
        else
            WriteSoon();
        TryTrim(coming, keepsUnwritten: false);
    }

    /// <summary>Drops all blocks, and their files.</summary>
    public void Clear()
    {
        Block[] all;
        lock (_gate)
            all = [.. _index.All];
        Drop(all);
    }

    /// <summary>Forgets an owner's blocks. <see cref="PromptCacheFolder.Delete"/> takes their files.</summary>
    public void Forget(ulong owner)
    {
        lock (_gate)
        {
            _replaced.RemoveAll(block => block.Scope.IsDeletedWith(owner));
            foreach (var block in _index.All.Where(block => block.Scope.IsDeletedWith(owner)).ToArray())
                Remove(block);
        }
    }

    /// <summary>Writes what is due.</summary>
    public void Dispose()
    {
        WriteNow();
        lock (_gate)
        {
            _isDisposed = true;
            _timer?.Dispose();
            foreach (var block in _index.All.ToArray())
                Remove(block);
        }
    }

    private bool Holds(Block block) => _index.Find(block.Name) == block;

    private bool TryTrim(long coming, bool keepsUnwritten)
    {
        var room = Room;
        lock (_gate)
        {
            TrimBackground(room, coming);
            if (!TryTrim(_checkpoints, ref _checkpointBytes, room.Checkpoints - coming, keepsUnwritten))
                return false;
            var left = Math.Min(room.Conversations + _longestCopy, room.Total - _checkpointBytes - coming);
            if (!TryTrim(_conversations, ref _conversationBytes, left, keepsUnwritten))
                return false;
            _trimmedBytes = Bytes + coming;
            return true;
        }
    }

    private bool TryTrim(HashSet<Block> blocks, ref long bytes, long maxBytes, bool keepsUnwritten)
    {
        while ((bytes > maxBytes || blocks.Count > MaxInRam) && blocks.MinBy(block => (block.Stamp, -block.Depth)) is { } oldest)
        {
            if (keepsUnwritten && oldest.Path is null && _due.Contains(oldest))
                return false;
            if (oldest.Path is null)
                Remove(oldest);
            else
                Free(oldest);
        }
        return true;
    }

    private void Free(Block block)
    {
        if (!(block.IsOfPrompt ? _checkpoints : _conversations).Remove(block))
            return;
        (block.IsOfPrompt ? ref _checkpointBytes : ref _conversationBytes) -= block.RamBytes;
        block.State!.Dispose();
        block.State = null;
    }

    private void Remove(Block block)
    {
        if (!Holds(block))
            return;
        Free(block);
        _index.Remove(block);
        _due.Remove(block);
    }
}
