using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>Chooses the source by a run's model, so the parts of one answer may have different ones.</summary>
internal sealed class AnswerSources(TokenLoopSource loop, ServerSource servers) : IAnswerSource
{
    public IAsyncEnumerable<AnswerEvent.Grown> WriteAsync(ChoiceRequest request, CancellationToken cancellationToken) => Of(request.Run).WriteAsync(request, cancellationToken);

    public Task EchoAsync(AnswerRun run, CompletionChoice choice, CancellationToken cancellationToken) => Of(run).EchoAsync(run, choice, cancellationToken);

    private IAnswerSource Of(AnswerRun run) => run.Plan.ForServers is not null ? servers : loop;
}
