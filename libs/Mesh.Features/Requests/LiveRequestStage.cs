using Mesh.Ensemble.Experts;
using Mesh.Features.Requests.Running;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Requests;

/// <summary>Notes which replicas an answer goes to. It observes no choice, so a token costs nothing more.</summary>
public sealed class LiveRequestStage(LiveRequests live) : IInferenceStage
{
    public async Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        using var entry = live.Begin(context.Request.Settings.Kind is RequestKind.Background or RequestKind.ReadAhead ? null : context.Origin?.Machine);
        if (context.TrialModels is null)
            context.Run.AddObserver(new Observer(entry));
        await next(context);
    }

    private sealed class Observer(LiveRequests.Entry entry) : IAnswerObserver
    {
        public void OnRead(ExpertPeer replica) => OnAsked(replica);

        public void OnAsked(ExpertPeer replica) => entry.Add(replica.Replica.Name);
    }
}
