using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Planning;

/// <summary>Decides which memories a model reads. They may not fit its context, or only untrusted machines may have the model.</summary>
internal sealed class MemoryPlanner(AnswerPlanner planner)
{
    /// <summary>Gives the result for the request, or else for its first <see cref="AnswerRequest.Fallback"/> that is not refused.</summary>
    public static async Task<T> ChooseAsync<T>(AnswerRequest request, Func<AnswerRequest, Task<T>> take, Predicate<AnswerRequest> allows)
    {
        try
        {
            return await take(request);
        }
        catch (ApiException refusal) when (refusal is { Kind: not ErrorKind.Busy, Code: not ApiErrors.MeshHalted } && Next(request) is { } next)
        {
            return await ChooseAsync(next, take, allows);
        }

        AnswerRequest? Next(AnswerRequest one) => one.Fallback is { } next && !allows(next) ? Next(next) : one.Fallback;
    }

    /// <summary>The stages have labelled a run by its memories, so it may lose some but must not gain any.</summary>
    public static bool AddsNothing(AnswerRequest request, AnswerRun run) => !request.Parts.Except(run.Plan.Request.Parts).Any();

    /// <summary>Another server tells only by its refusal that a prompt is too long. The same run then goes on with fewer memories.</summary>
    /// <param name="write">Writes all choices.</param>
    public Task WriteAsync(InferenceContext context, Completion completion, Func<Task> write, CancellationToken cancellationToken)
    {
        var (run, planned) = (completion.Run, completion.Request);
        return planned.Added is null || completion.Tokenizer is not null ? write() : ChooseAsync(planned, async request =>
        {
            if (request != planned)
            {
                var fewer = request with { Settings = request.Settings with { Ensemble = planned.Settings.Ensemble } };
                var again = context with { Request = fewer, Sink = IAnswerSink.None, Cancellation = cancellationToken };
                var shorter = await planner.PlanAsync(again, (run.Plan.Id, run.Part?.Experts));
                using var lease = shorter.Model;
                run.Plan = lease.Pool == run.Model.Pool ? shorter.Plan : throw ApiErrors.NoExperts("The model's server has failed.");
            }
            await write();
            return run;
        }, next => completion is { FirstTokenAt: 0, Request.Added: not null, Choices: [{ Parts: [] }, ..] } && AddsNothing(next, run));
    }
}
