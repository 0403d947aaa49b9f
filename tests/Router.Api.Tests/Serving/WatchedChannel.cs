using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Router.Api.Tests.Serving;

internal sealed class WatchedChannel(IExpertChannel inner, Func<Task> beforeStep) : IExpertChannel
{
    public ExpertId Expert => inner.Expert;

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        await beforeStep();
        await inner.StepAsync(request, reply, cancellationToken);
    }

    public void Release(SessionId session) => inner.Release(session);
}
