using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Racing;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Strategies;

/// <summary>Several samples think at once, and the first that ends its thought answers. See <see cref="Race"/>.</summary>
internal sealed class RaceStrategy(AnswerPlanner planner, CompletionRunner runner, TimeProvider time, ILogger log) : IAnswerStrategy
{
    public bool Takes(AnswerRun run) => run.Samples > 1 || run.Plan.Settings.Race > 1;

    public Task WriteAsync(InferenceContext context) => runner.RunAsync(context, async writer =>
    {
        var idle = new IdleReplicas(planner.ModelsOf(context));
        var race = new Race(writer.Completion, context.Run.SharedObservers, writer.Outlet, context.Sink, idle, time, log);
        if (!await race.TryWriteAsync((one, token) => writer.For(one.Completion, one.Choice, one).WriteWholeAsync(one.Run, token), writer.Stopped))
            await writer.WriteWholeAsync();
    });
}
