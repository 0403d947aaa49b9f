using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Strategies;

/// <summary>The end of the pipeline: routes a planned answer, and has the first strategy that takes it write it.</summary>
public sealed class AnswerStrategies
{
    private readonly AnswerPlanner _planner;
    private readonly IAnswerStrategy[] _strategies;

    public AnswerStrategies(AnswerPlanner planner, TimeProvider time, ILogger<AnswerStrategies> log)
        : this(planner, new AnswerSources(new(time, log), new(time, log)), time, log)
    {
    }

    internal AnswerStrategies(AnswerPlanner planner, IAnswerSource source, TimeProvider time, ILogger log)
    {
        var runner = new CompletionRunner(source, new(planner), time);
        _planner = planner;
        _strategies =
        [
            new ReadAheadStrategy(planner, runner, time, log), new ConsensusStrategy(WriteAsync), new PartsStrategy(planner, runner, log),
            new RaceStrategy(planner, runner, time, log), new PlainStrategy(runner),
        ];
    }

    public async Task WriteAsync(InferenceContext context)
    {
        var run = context.Run;
        try
        {
            // The members of a vote come here one by one.
            if (run.Vote is null)
                await _planner.RouteAsync(run, context.Cancellation);
            await Array.Find(_strategies, strategy => strategy.Takes(run))!.WriteAsync(context);
        }
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested && run.Model.StopReason is { } reason)
        {
            throw reason;
        }
    }
}
