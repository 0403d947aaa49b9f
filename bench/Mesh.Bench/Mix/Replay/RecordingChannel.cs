using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Bench.Mix.Replay;

/// <summary>Answers plain steps as a paced expert will, and first records what is missing for that.</summary>
internal sealed class RecordingChannel(RecordedModel model, IReadOnlySet<int> endTokens) : IExpertChannel
{
    private readonly ConcurrentDictionary<SessionId, ReplayedSession> _sessions = [];

    public ExpertId Expert => model.Id;

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        var session = _sessions.GetOrAdd(request.Session, _ => new(model.Recording, endTokens));
        await model.RecordAsync([.. session.Text[..request.Position], .. request.Tokens]);
        session.Answer(request, reply);
        // Without the wire's rounding, some draws would differ from those of a paced run.
        SparseCodec.Round(model.Recording.After(session.Text), reply.Distributions[0]);
    }

    public void Release(SessionId session) => _sessions.TryRemove(session, out _);
}
