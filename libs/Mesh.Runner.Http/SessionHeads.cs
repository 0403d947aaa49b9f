using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Http;
using Mesh.Runner.Steps;

namespace Mesh.Runner.Http;

/// <summary>Signs, for every session that a router releases, what this worker answered in it. Sessions of a stream that ends before are not signed: nobody is there to read it.</summary>
public sealed class SessionHeads(ExpertId expert, IMeshNode node, FrameSender sender) : ISessionSigner
{
    private readonly ConcurrentDictionary<SessionId, Record> _open = new();

    public void Answer(StepSlot slot)
    {
        var (request, record) = (slot.Request, _open.GetOrAdd(slot.Request.Session, static _ => new()));
        lock (record)
        {
            if (sender.Send(slot.Reply, slot.Answered, request.IsAhead, mayWait: slot.Unsent > 0) == 0)
                return;
            if (request.IsAhead)
            {
                StepCodec.WriteAhead(request.Session, request.Turn, request.Position, request.Tokens[0], slot.Asked);
                record.Ahead.Enqueue(slot.Asked.WrittenSpan);
                record.Ahead.Enqueue(slot.Answered.WrittenSpan);
                return;
            }
            record.Transcript.Add(slot.Asked.WrittenSpan, slot.Answered.WrittenSpan);
            record.Ahead.Clear();
            record.Length = request.Position + request.TokenCount;
        }
    }

    public void Accept(SessionId session, int length)
    {
        if (!_open.TryGetValue(session, out var record))
            return;
        lock (record)
            for (; record.Length < length && record.Ahead.Count > 0; record.Length++)
                record.Transcript.Add(record.Ahead.Dequeue(), record.Ahead.Dequeue());
    }

    public bool End(SessionId session, Action? onSent)
    {
        if (!_open.TryRemove(session, out var record))
            return false;
        lock (record)
            record.Transcript.Seal(chain =>
            {
                var text = SessionHead.Of(expert, session, chain).Text;
                sender.Head(session, node.Sign(text)?.ToString() ?? text);
                onSent?.Invoke();
            });
        return true;
    }

    private sealed class Record
    {
        public Transcript Transcript { get; } = new();

        /// <summary>Steps and replies in turn, which the router has not accepted yet.</summary>
        public MessageQueue Ahead { get; } = new();

        /// <summary>Of the text in the transcript.</summary>
        public int Length { get; set; }
    }
}
