using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Http;

namespace Expert.Worker.Streams;

/// <summary>Signs, for every session that a router releases, what this worker answered in it. Sessions of a stream that ends before are not signed: nobody is there to read it.</summary>
internal sealed class SessionHeads(ExpertId expert, IMeshNode node, FrameSender sender)
{
    private readonly ConcurrentDictionary<SessionId, Transcript> _open = new();

    /// <summary>Sends the slot's reply. A head is about all answers that went out before it, and no others.</summary>
    public void Answer(StepSlot slot)
    {
        var transcript = _open.GetOrAdd(slot.Request.Session, static _ => new());
        lock (transcript)
        {
            if (sender.Send(slot.Reply, slot.Answered) > 0)
                transcript.Add(slot.Asked.WrittenSpan, slot.Answered.WrittenSpan);
        }
    }

    /// <param name="onSent">Called when the head is on its way.</param>
    /// <returns>False: nothing was answered in the session, so it gets no head.</returns>
    public bool End(SessionId session, Action? onSent)
    {
        if (!_open.TryRemove(session, out var transcript))
            return false;
        lock (transcript)
            transcript.Seal(chain =>
            {
                var text = SessionHead.Of(expert, session, chain).Text;
                sender.Head(session, node.Sign(text)?.ToString() ?? text);
                onSent?.Invoke();
            });
        return true;
    }
}
