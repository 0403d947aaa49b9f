namespace Mesh.Inference.PromptCache;

/// <summary>When blocks go to the disk, and how they come back.</summary>
internal sealed partial class BlockStore
{
    /// <summary>A shorter conversation is not worth the wear of a disk.</summary>
    public const int MinTokens = 128;

    /// <summary>After a write it pauses, so that a busy agent writes only every few turns' checkpoints.</summary>
    private const double BytesPerSecond = 32 << 20;

    /// <summary>A folder with so much room keeps a conversation long enough that RAM need not hold it too.</summary>
    private const long Roomy = 4L << 30;

    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(10), MaxPause = TimeSpan.FromMinutes(1);

    /// <summary>To be written, or whose files get a new date.</summary>
    private readonly HashSet<Block> _due = [];

    /// <summary>Files that stay until a longer block is written, in case the process dies or the disk fails before.</summary>
    private readonly List<Block> _replaced = [];

    private BlockFiles? _files;
    private ITimer? _timer;
    private Task _working = Task.CompletedTask;
    private Task? _late;
    private (long Since, TimeSpan Length) _pause;
    private bool _isPlanned;

    public bool HasDisk => _files is not null;

    /// <summary>Completes when it knows the files of earlier processes. It never faults.</summary>
    public Task Opened { get; private set; } = Task.CompletedTask;

    public void Open(BlockFiles files)
    {
        (_files, _timer) = (files, time.CreateTimer(_ => Enqueue(Write), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        Opened = Enqueue(() =>
        {
            foreach (var block in files.Find())
                lock (_gate)
                    if (!_isDisposed && _index.Find(block.Name) is null)
                        _index.Add(block);
        });
    }

    /// <summary>Other processes delete files too.</summary>
    public bool Exists(Block block)
    {
        if (block.State is not null || File.Exists(block.Path))
            return true;
        lock (_gate)
            Remove(block);
        return false;
    }

    /// <summary>The state, from RAM or from its file. For the exceptions see <see cref="BlockFile.IsFault"/>.</summary>
    public SharedState Read(Block block)
    {
        Interlocked.Increment(ref _pulse);
        return Share(block) ?? new(_files?.Read(block) ?? throw new FileNotFoundException());
    }

    /// <summary>Forgets blocks that are of no use, and deletes their files.</summary>
    public void Drop(IEnumerable<Block> blocks)
    {
        foreach (var block in blocks)
        {
            lock (_gate)
                Remove(block);
            if (block.Path is { } path)
                PromptCacheFolder.TryDelete(path);
        }
    }

    /// <summary>A conversation has gone past this checkpoint. It is not written, and a file of it is among the first to go.</summary>
    public void Demote(Block block)
    {
        var old = time.GetUtcNow() - PromptCacheFolder.Lifetime + TimeSpan.FromDays(1);
        lock (_gate)
            if (block.Path is null)
                _due.Remove(block);
            else if (Holds(block) && block.Used > old)
                PlanWrite(block, old);
    }

    /// <summary>Has what is due written in the background.</summary>
    public void WriteSoon(TimeSpan delay = default)
    {
        lock (_gate)
        {
            if (_due.Count == 0 || _isPlanned)
                return;
            _isPlanned = true;
            var pause = _pause.Length - time.GetElapsedTime(_pause.Since);
            _timer!.Change(pause > delay ? pause : delay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>A disk that hangs is waited for only once.</summary>
    private void WriteNow()
    {
        if (HasDisk && _late is not { IsCompleted: false } && Enqueue(Write) is var writing && !writing.Wait(WriteTimeout))
            _late = writing;
    }

    private Task Enqueue(Action work)
    {
        lock (_gate)
            return _working = _working.ContinueWith(_ => work(), default, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
    }

    private void PlanWrite(Block block, DateTimeOffset used)
    {
        block.Used = used;
        if (HasDisk && block.MayBeSaved)
            _due.Add(block);
    }

    private void Replace(Block shorter, Block longer)
    {
        if (shorter.Path is not null || _due.Contains(shorter))
            PlanWrite(longer, shorter.Used);
        if (shorter.Path is not null)
            _replaced.Add(shorter);
        Remove(shorter);
    }

    private void Write()
    {
        Block[] due;
        lock (_gate)
            (due, _isPlanned) = ([.. _due.OrderByDescending(BlockFiles.DateOf)], false);
        if (due.Length == 0)
            return;
        var fresh = Array.FindAll(due, block => !BlockFiles.TryTouch(block));
        var (kept, room) = _files!.MakeRoom(Array.FindAll(fresh, block => block.State is not null));
        var written = fresh.Where(block => kept.Contains(_files.PathOf(block))).TakeWhile(TryWrite).Sum(block => block.Bytes);
        lock (_gate)
        {
            _due.ExceptWith(due);
            _pause = (time.GetTimestamp(), TimeSpan.FromSeconds(Math.Min(written / BytesPerSecond, MaxPause.TotalSeconds)));
            foreach (var block in _index.All.Where(block => block.Path is not null && !kept.Contains(block.Path)).ToArray())
            {
                block.Path = null;
                if (block.State is null)
                    Remove(block);
            }
            foreach (var block in due.Where(block => room >= Roomy && block is { Path: not null, IsOfPrompt: false }))
                Free(block);
        }
        foreach (var path in TakeNeedless())
            PromptCacheFolder.TryDelete(path);
    }

    /// <summary>The files of replaced blocks whose successors are on disk. A block whose successor is lost takes its place again.</summary>
    private List<string> TakeNeedless()
    {
        var needless = new List<string>();
        lock (_gate)
            _replaced.RemoveAll(block =>
            {
                var successors = _index.Covering(block);
                if (successors.Count == 0 && !_isDisposed && _index.Find(block.Name) is null)
                    _index.Add(block);
                else if (!successors.Exists(other => other.Path is not null))
                    return false;
                else if (!successors.Exists(other => other.Path == block.Path))
                    needless.Add(block.Path!);
                return true;
            });
        return needless;
    }

    /// <returns>False: the disk takes no more.</returns>
    private bool TryWrite(Block block)
    {
        Interlocked.Increment(ref _pulse);
        using var state = Share(block);
        if (state is null)
            return true;
        var path = _files!.TryWrite(block, state.Bytes);
        lock (_gate)
            if ((block.Path = path) is null || Holds(block) || _isDisposed)
                return path is not null;
        Drop([block]);
        return true;
    }
}
