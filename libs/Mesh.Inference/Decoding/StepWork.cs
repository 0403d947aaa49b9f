using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Images;

namespace Mesh.Inference.Decoding;

/// <summary>
/// One step on its way through the decode loop. Pooled; the caller awaits it through the value task source. Only the loop's thread touches anything
/// but <see cref="Cancel"/>.
/// </summary>
internal sealed class StepWork : IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<bool> _source;
    private bool _wasCancelled;
    private CancellationTokenRegistration _registration;
    private CancellationToken _token;
    private DecodeLoop? _loop;
    private volatile bool _cancelled;

    public StepRequest Request { get; set; } = null!;
    public StepReply Reply { get; private set; } = null!;

    /// <summary>Set for a message that only ends a session, with the length of the text that its router accepted.</summary>
    public (SessionId Session, int Length) Released;

    /// <summary>Set for a message that only looks at a session's keys.</summary>
    public StateReading? Reading;

    /// <summary>Set where it is no step, but the deletion of this owner's texts.</summary>
    public (ulong Owner, TaskCompletionSource Done)? Deletion;

    public Sequence? Sequence;

    /// <summary>Set where the expert is a stage of a split model.</summary>
    public IStageStep? Stage;

    /// <summary>Next position to decode, first whose row is wanted, and the position behind the last token.</summary>
    public int Next, FirstRow, End;

    /// <summary>The first position whose score the reply still lacks.</summary>
    public int FirstScore;

    /// <summary>The score of the token at <see cref="Next"/>; NaN where it is not known.</summary>
    public float NextScore;

    /// <summary>The lengths at which its prompt shall get a checkpoint, the next one last. No batch goes past one.</summary>
    public readonly List<int> Checkpoints = [];

    /// <summary>Index of its first token in the batch under way, and how many; 0 when it takes no part.</summary>
    public int BatchStart, BatchCount;

    public volatile bool InBatch;

    /// <summary>Set once it has waited for the start of its prompt.</summary>
    public DiskWait? DiskWait;

    public long Enqueued;

    /// <summary>The image that is being read. The cache may drop it meanwhile.</summary>
    private EncodedImage? _image;

    /// <summary>The chunk that <see cref="Next"/> lies in, as of <see cref="FindChunk"/>; null at a token.</summary>
    public ImageChunk? Chunk { get; private set; }

    public bool IsCancelled => _cancelled;

    public ValueTask Begin(DecodeLoop loop, StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        (_loop, Request, Reply, _token) = (loop, request, reply, cancellationToken);
        _cancelled = _wasCancelled = false;
        Enqueued = Stopwatch.GetTimestamp();
        Reset();
        var task = new ValueTask(this, _source.Version);
        loop.Enqueue(this);
        // After it is queued: a token that is cancelled already calls back right here.
        _registration = cancellationToken.UnsafeRegister(static work => ((StepWork)work!).Cancel(), this);
        return task;
    }

    /// <summary>Makes it ready for admission.</summary>
    public void Reset()
    {
        // However it ends, the reply says whose it is.
        Reply.Reset(Request.Session, Request.Turn);
        (Sequence, InBatch, BatchCount, DiskWait) = (null, false, 0, null);
        Checkpoints.Clear();
    }

    /// <returns>False: the next position is a cell, and its embeddings are not here.</returns>
    public bool FindChunk(ImageCache images)
    {
        Chunk = null;
        if (Next >= End || !ImageCells.IsCell(Request.Tokens[Next - Request.Position]))
            return true;
        var rest = Request.Tokens[(ImageCells.WholeLength(Sequence!.Tokens) - Request.Position)..];
        return (Chunk = _image?.ChunkAt(rest) ?? (_image = images.Find(rest))?.ChunkAt(rest)) is not null;
    }

    /// <summary>After admission and after each of its batches.</summary>
    public void OnAdvanced()
    {
        Stage?.OnAdvanced(Next);
        if (Next < End)
            Request.OnProgress?.Invoke(new(Request.Session, Request.Turn, Reply.Cached, Next));
    }

    public void Complete(StepStatus status)
    {
        Reply.Status = status;
        Reply.ComputeMicroseconds = (uint)Math.Min(uint.MaxValue, Stopwatch.GetElapsedTime(Enqueued).TotalMicroseconds);
        Finish(cancelled: false);
    }

    public void CompleteCancelled() => Finish(cancelled: true);

    /// <summary>The caller goes on here, on the thread pool: this object is its own work item, so that an answer allocates nothing.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        if (_wasCancelled)
            _source.SetException(new OperationCanceledException(_token));
        else
            _source.SetResult(true);
    }

    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    public void GetResult(short token)
    {
        // Waits for a callback that is under way, so that none can reach the next user of this object.
        _registration.Dispose();
        var loop = _loop!;
        try
        {
            _source.GetResult(token);
        }
        finally
        {
            _source.Reset();
            (Request, Reply) = (null!, null!);
            loop.Return(this);
        }
    }

    private void Finish(bool cancelled)
    {
        (Sequence, Chunk, _image) = (null, null, null);
        _wasCancelled = cancelled;
        _loop!.OnEnded(Request);
        // The caller of a stream only queues the reply and the next step. Done here, that step is in time for the next batch.
        if (!cancelled && Request.Credit > 0 && Reply.Status == StepStatus.Ok)
            _source.SetResult(true);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Cancel()
    {
        _cancelled = true;
        _loop!.OnCancelled(this);
    }
}
