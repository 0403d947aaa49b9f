using Mesh.Serving.Answers;
using Mesh.Serving.Consensus;
using Mesh.Serving.Planning;
using Mesh.Serving.Racing;
using Mesh.Serving.Strategies;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>Gives a request its <see cref="InferenceContext.Run"/>: a lease on its model, its prompts and its share of a budget.</summary>
public sealed class PlanningStage(AnswerPlanner planner, ILogger<PlanningStage> log) : IInferenceStage
{
    public async Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        if (context.Precondition is { } require)
            await require(context);
        RaceRules.Check(context.Request, planner.ModelsOf(context));
        // It waits without its model, whose memory a request with a reservation may need.
        while (!await TryAnswerAsync(context, next))
            await context.Reservation!.WaitAsync(context);
    }

    private async Task<bool> TryAnswerAsync(InferenceContext context, InferenceStep next)
    {
        var models = planner.ModelsOf(context);
        await using var vote = ConsensusPlan.Of(context.Request, models) is { } members ? new ConsensusVote(context, members, planner, log) : null;
        var run = await (vote?.PlanAsync()
            ?? MemoryPlanner.ChooseAsync(context.Request, request => planner.PlanAsync(context with { Request = request }), _ => true));
        // Each member of a vote has its own.
        using var lease = vote is null ? run.Model : null;
        run.Samples = vote is null ? RaceRules.SamplesOf(context.Request, models) : 1;
        if (context.Reservation?.TryReserve(run) == false)
            return false;
        try
        {
            await next(context with { Run = run });
            return true;
        }
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested && run.Model.StopReason is { } reason)
        {
            throw reason;
        }
    }
}
