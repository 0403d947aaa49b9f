using Mesh.Contracts.Requests;
using Mesh.Features.Governance.Canary;
using Mesh.Features.Governance.Routing;
using Mesh.Serving;
using Mesh.Serving.Answers;

namespace Mesh.Features.Governance;

/// <summary>
/// Puts each of <see cref="PairedQuestions"/> to both sides, as background work. The user's own answer is of no use as one half: it was drawn, and ratings guided it.
/// </summary>
public sealed partial class PairRunner(
    PairedQuestions questions, PoolGovernance governance, InferencePipeline pipeline, ILogger<PairRunner> log)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var question in questions.Waiting.ReadAllAsync(stoppingToken))
        {
            var control = await MeasureAsync(question, isCandidate: false, stoppingToken);
            question.Counts.End(control, control == default ? default : await MeasureAsync(question, isCandidate: true, stoppingToken));
        }
    }

    /// <returns>Nothing where it was refused or failed. The error rate is judged by users' sessions.</returns>
    private async Task<SideScores> MeasureAsync(PairedQuestion question, bool isCandidate, CancellationToken cancellationToken)
    {
        var proposal = question.Counts.Proposal;
        // No model is loaded for a canary that is over.
        if (governance.Decisions.Configuration?.Canary?.Proposal != proposal)
            return default;
        try
        {
            var measurement = questions.Begin();
            var request = question.Request with { Id = null, Canary = new(proposal, isCandidate) };
            await pipeline.RunAsync(new(null, request, IAnswerSink.None, cancellationToken));
            return measurement.Scores;
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            // A defect in one answer must not stop the router, as an exception of a hosted service would.
            LogLeftOut(fault is ApiException ? LogLevel.Debug : LogLevel.Warning, proposal, fault);
            return default;
        }
    }

    [LoggerMessage(Message = "The canary of proposal {Proposal} leaves out a question that one side did not answer.")]
    private partial void LogLeftOut(LogLevel level, string proposal, Exception fault);
}
