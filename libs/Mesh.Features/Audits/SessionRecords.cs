using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Pools.Experts;

namespace Mesh.Features.Audits;

/// <summary>Hands the records of one connection to the service, signed or not.</summary>
public sealed class SessionRecords(ExpertId expert, AuditService service) : ISessionRecords
{
    /// <summary>So many released sessions may wait for a signature. Whose turn has passed is audited without.</summary>
    private const int MaxWaiting = 32;

    private readonly ConcurrentDictionary<SessionId, SessionRecord> _records = new();
    private readonly ConcurrentQueue<SessionId> _released = new();

    public bool AreSigned { get; set; } = true;

    public int Ask(FrameSender sender, StepRequest request)
    {
        if (_records.TryGetValue(request.Session, out var record))
            return record.Ask(sender, request);
        // The limits of an audit are measured for text. Encoders on different hardware may differ by more.
        return request.Image is not null || request.State is not null || service.IsAudit(request.Session)
            ? sender.Send(request)
            : _records.GetOrAdd(request.Session, new SessionRecord(
                ImageCells.End(request.Tokens) == 0 && service.Takes(expert, request.Session, request.Scope))).Ask(sender, request);
    }

    public void Answer(ReadOnlySpan<byte> reply)
    {
        if (StepCodec.TryPeekReply(reply, out var session, out var turn) && _records.TryGetValue(session, out var record))
            record.Answer(turn, reply);
    }

    public void Accept(SessionId session, ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply)
    {
        if (_records.TryGetValue(session, out var record))
            record.Add(request, reply);
    }

    public void Sign(SessionId session, string note)
    {
        if (_records.TryRemove(session, out var record))
            record.Seal(chain => service.OnSigned(expert, Mesh.Fieldprint.Records.SessionHead.Of(expert, session, chain), note, record.Steps));
    }

    public void Release(SessionId session)
    {
        if (_records.ContainsKey(session))
            _released.Enqueue(session);
        while (_released.Count > (AreSigned ? MaxWaiting : 0) && _released.TryDequeue(out var oldest))
            Miss(oldest);
    }

    public void Close()
    {
        foreach (var session in _records.Keys)
            Miss(session);
    }

    private void Miss(SessionId session)
    {
        if (_records.TryRemove(session, out var record))
            service.OnUnsigned(expert, session, record.Steps);
    }
}
