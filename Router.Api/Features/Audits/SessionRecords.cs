using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;

namespace Router.Api.Features.Audits;

/// <summary>The records of one connection to an expert, until its worker has signed them.</summary>
internal sealed class SessionRecords(ExpertId expert, AuditOffice office)
{
    /// <summary>So many released sessions may wait for a signature. Whose turn has passed is audited without.</summary>
    private const int MostWaiting = 32;

    private readonly ConcurrentDictionary<SessionId, SessionRecord> _records = new();
    private readonly ConcurrentQueue<SessionId> _released = new();

    /// <summary>False: the worker has said that it signs nothing.</summary>
    public bool AreSigned { get; set; } = true;

    /// <inheritdoc cref="FrameSender.Send(StepRequest, System.Buffers.IBufferWriter{byte})"/>
    public int Ask(FrameSender sender, StepRequest request)
    {
        if (!_records.TryGetValue(request.Session, out var record))
            record = _records.GetOrAdd(request.Session, new SessionRecord(office.Takes(expert, request.Session)));
        return record.Ask(sender, request);
    }

    /// <param name="reply">As it came, without the frame's header.</param>
    public void Answer(ReadOnlySpan<byte> reply)
    {
        if (StepCodec.TryPeekReply(reply, out var session, out var turn) && _records.TryGetValue(session, out var record))
            record.Answer(turn, reply);
    }

    /// <summary>The worker has signed what it answered in a session that was released.</summary>
    public void Sign(SessionId session, string note)
    {
        if (_records.TryRemove(session, out var record))
            record.Seal(chain => office.OnSigned(expert, Mesh.Fieldprint.Records.SessionHead.Of(expert, session, chain), note, record.Steps));
    }

    /// <summary>The session has ended.</summary>
    public void Release(SessionId session)
    {
        _released.Enqueue(session);
        while (_released.Count > (AreSigned ? MostWaiting : 0) && _released.TryDequeue(out var oldest))
            Miss(oldest);
    }

    /// <summary>What is left will not be signed.</summary>
    public void Close()
    {
        foreach (var session in _records.Keys)
            Miss(session);
    }

    private void Miss(SessionId session)
    {
        if (_records.TryRemove(session, out var record))
            office.OnUnsigned(expert, session, record.Steps);
    }
}
