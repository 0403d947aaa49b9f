using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;

namespace Mesh.Serving;

/// <summary>One job that is done for every request for text. One instance serves all requests.</summary>
public interface IInferenceStage
{
    /// <summary>Calls <paramref name="next"/>, or refuses with an <see cref="ApiException"/>. It may write events of its own around that.</summary>
    Task InvokeAsync(InferenceContext context, InferenceStep next);
}

/// <summary>The one way of a request for text, whoever asks. Safe for concurrent use.</summary>
/// <param name="stages">The first is the outermost. A <see cref="PlanningStage"/> must be among them.</param>
/// <param name="write">Writes the planned answer.</param>
public sealed class InferencePipeline(IEnumerable<IInferenceStage> stages, InferenceStep write)
{
    private readonly InferenceStep _first = stages.Reverse().Aggregate(write, (next, stage) => context => stage.InvokeAsync(context, next));

    /// <summary>Writes the request's events to its sink, and ends after the last one.</summary>
    /// <exception cref="ApiException">The request is refused or has failed, before or after the first event.</exception>
    public Task RunAsync(InferenceContext context) => _first(context);
}
