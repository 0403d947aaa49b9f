using Mesh.Serving;
using Mesh.Serving.Answers;
using Router.Api.Http.Security;

namespace Router.Api.Admin;

/// <summary>Counts an answer's usage for the machine whose door asked, also if the client left before the end.</summary>
internal sealed class MachineUsageFilter(DoorUsage usage, IHttpContextAccessor http) : IAnswerFilter
{
    public Task RunAsync(AnswerRun run, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken)
    {
        if (http.HttpContext is { } context && DoorRequests.MachineOf(context) is { } machine)
            run.AddObserver(new Observer(usage, machine));
        return next(run, sink, cancellationToken);
    }

    private sealed class Observer(DoorUsage usage, string machine) : IAnswerObserver
    {
        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => usage.Add(machine, completion.PromptTokens, completion.CompletionTokens);
    }
}
