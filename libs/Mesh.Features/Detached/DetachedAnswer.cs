using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace Mesh.Features.Detached;

/// <summary>
/// An answer that goes on without a reader, in the memory of the router that writes it. Safe for concurrent use.
/// Its events are numbered from 0. Comments between them, such as a door's marks, have no number and are only for its first reader.
/// </summary>
/// <param name="isStored">False: its events never leave this router's memory.</param>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer and no link, and a user may cancel while the answer ends.")]
public sealed class DetachedAnswer(string id, string owner, DateTimeOffset began, long maxBytes, bool isStored)
{
    /// <summary>Names the answer in the response that begins it or streams it.</summary>
    public const string Header = "x-mesh-answer";

    private const int MaxPageBytes = 256 << 10;

    public static readonly AnswerEnd TooLarge = AnswerEnd.Failed("answer_too_large", "The answer's events take more room than the router keeps for them.");

    private readonly Lock _gate = new();
    private readonly List<byte[]> _events = [], _withComments = [];
    private readonly ArrayBufferWriter<byte> _unfinished = new();
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource? _change;
    private AnswerEnd? _end;
    private long _bytes;
    private bool _isCommitted;

    public string Id => id;
    public string Owner => owner;
    public DateTimeOffset Began => began;
    public bool IsStored => isStored;
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The id in a chat completion's chunks. Null before the first, and for other answers.</summary>
    public string? Completion { get; private set; }

    /// <summary>For its work.</summary>
    public CancellationToken Stopped => _stop.Token;

    public AnswerState State
    {
        get
        {
            lock (_gate)
                return new(id, _events.Count, _end);
        }
    }

    /// <param name="stream">The next bytes of server-sent events. They may end anywhere.</param>
    public void Append(ReadOnlySpan<byte> stream)
    {
        lock (_gate)
        {
            if (_end is not null)
                return;
            foreach (var range in stream.Split((byte)'\n'))
            {
                _unfinished.Write(stream[range]);
                if (range.End.Value < stream.Length)
                    EndLine();
            }
            Interlocked.Add(ref _bytes, stream.Length);
            Tell();
        }
        if (Bytes > maxBytes)
            Stop(TooLarge);
    }

    /// <summary>Ends it for its readers at once, and cancels its work. An answer that has ended or is committed stays as it is.</summary>
    public void Stop(AnswerEnd end)
    {
        lock (_gate)
        {
            if (_isCommitted)
                return;
            End(end);
        }
        _ = _stop.CancelAsync();
    }

    /// <summary>Before its result is stored elsewhere, so that a cancelled answer never turns into a completed one.</summary>
    /// <returns>False: it was stopped.</returns>
    public bool TryCommit()
    {
        lock (_gate)
            return _isCommitted = _end is null;
    }

    /// <summary>Only the first call counts.</summary>
    public void End(AnswerEnd end)
    {
        lock (_gate)
        {
            _end ??= end;
            Tell();
        }
    }

    /// <param name="start">How many to skip.</param>
    public EventPage Read(int start, bool withComments = false)
    {
        lock (_gate)
        {
            var (all, page) = (withComments ? _withComments : _events, new List<byte[]>());
            for (var bytes = 0; start < all.Count && bytes < MaxPageBytes; bytes += all[start++].Length)
                page.Add(all[start]);
            return new(page, start >= all.Count ? _end : null);
        }
    }

    /// <summary>Completes when <see cref="Read"/> has something to tell, and may complete earlier.</summary>
    public Task WaitAsync(int start, bool withComments = false)
    {
        lock (_gate)
            return _end is not null || start < (withComments ? _withComments : _events).Count ? Task.CompletedTask
                : (_change ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    private void EndLine()
    {
        _unfinished.Write("\n"u8);
        if (!_unfinished.WrittenSpan.EndsWith("\n\n"u8))
            return;
        var whole = _unfinished.WrittenSpan.ToArray();
        _unfinished.ResetWrittenCount();
        _withComments.Add(whole);
        if (whole[0] == ':')
            return;
        _events.Add(whole);
        if (_events.Count == 1)
            Completion = EventText.CompletionOf(whole);
    }

    private void Tell()
    {
        _change?.SetResult();
        _change = null;
    }
}
