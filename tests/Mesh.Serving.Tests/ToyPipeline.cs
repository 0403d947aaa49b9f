using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Serving.Strategies;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Serving.Tests;

internal static class ToyPipeline
{
    /// <param name="stages">Those behind the planning.</param>
    public static InferencePipeline Of(ModelDirectory models, IInferenceStage[] stages, IRoutingFilter[] routing, IAnswerSource? source = null)
    {
        var (planner, time) = (new AnswerPlanner(models, routing, 100, TimeProvider.System), TimeProvider.System);
        var log = NullLogger<AnswerStrategies>.Instance;
        var strategies = source is null ? new AnswerStrategies(planner, time, log) : new(planner, source, time, log);
        return new([new PlanningStage(planner, NullLogger<PlanningStage>.Instance), .. stages], strategies.WriteAsync);
    }

    public static Task AnswerAsync(this InferencePipeline pipeline, AnswerRequest request, IAnswerSink sink) =>
        pipeline.RunAsync(new(null, request, sink, CancellationToken.None));
}
