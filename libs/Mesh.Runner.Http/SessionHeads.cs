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
    private readonly ConcurrentDictionary<SessionId, Transcript> _open = new();

    public void Answer(StepSlot slot)
    {
        var transcript = _open.GetOrAdd(slot.Request.Session, static _ => new());
        lock (transcript)
        {
            if (sender.Send(slot.Reply, slot.Answered) > 0)
                transcript.Add(slot.Asked.WrittenSpan, slot.Answered.WrittenSpan);
        }
    }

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
