using Mesh.Ensemble.Experts;
using Mesh.Serving.Answers;

namespace Mesh.Serving;

/// <summary>Puts the request's own settings over the pool's, and has the gate read the question.</summary>
public sealed class GateFilter : IAnswerFilter
{
    public async Task RunAsync(AnswerPlan plan, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken)
    {
        if (plan.Settings.Ensemble is { Settings.IsEmpty: false } own)
            plan = plan.Amended(routing => routing with { Options = own.Over(routing.Options) });
        var (pool, now) = (plan.Model.Pool, plan.Routing.Current);
        ExpertPeer? reader = null;
        if (plan is { Question: { } question, Settings.MaxTokens: not 0 }
            && await pool.GateReader.ReadAsync(now, plan.Writers, question, cancellationToken, first => reader = pool.Readiest(first, now)) is { } scores)
            // The scores hold also under another gate that reads questions: a running answer keeps its expert.
            plan = plan.Amended(routing => routing.GateModel?.Question is null ? routing : routing with { Question = scores });
        await next(reader is null ? plan : plan with { GateReader = reader }, sink, cancellationToken);
    }
}
