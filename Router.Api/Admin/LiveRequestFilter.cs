using Mesh.Ensemble.Experts;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Live;

namespace Router.Api.Admin;

/// <summary>Notes which replicas an answer goes to. It observes no choice, so a token costs nothing more.</summary>
internal sealed class LiveRequestFilter(LiveRequests live) : IAnswerFilter
{
    public async Task RunAsync(AnswerRun run, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken)
    {
        using var entry = live.Begin(isBackground: run.Plan.Settings.Kind == RequestKind.Background);
        run.AddObserver(new Observer(entry));
        await next(run, sink, cancellationToken);
    }

    private sealed class Observer(LiveRequests.Entry entry) : IAnswerObserver
    {
        public void OnRead(ExpertPeer replica) => OnAsked(replica);

        public void OnAsked(ExpertPeer replica) => entry.Add(replica.Replica.Name);
    }
}
