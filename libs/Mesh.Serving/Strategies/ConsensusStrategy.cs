using Mesh.Serving.Answers;

namespace Mesh.Serving.Strategies;

/// <summary>Several models or samples answer, and the answer that most of them agree on is sent in one piece.</summary>
/// <param name="writeMember">Routes and writes a member's run.</param>
internal sealed class ConsensusStrategy(InferenceStep writeMember) : IAnswerStrategy
{
    public bool Takes(AnswerRun run) => run.Vote is not null;

    public async Task WriteAsync(InferenceContext context)
    {
        var (whole, sink) = (context.Run, context.Sink);
        var (winner, report) = await whole.Vote!(writeMember);
        (whole.Plan, whole.Model) = (winner.Run.Plan, winner.Run.Model);
        using var stop = whole.Model.StopWith(context.Cancellation);
        stop.Token.ThrowIfCancellationRequested();
        await sink.WriteAsync(new AnswerEvent.Noted("consensus", report.ToJson()), stop.Token);
        await sink.WriteAsync(new AnswerEvent.Started(winner), stop.Token);
        if (winner is { Settings.Stream: true, Choices: [var choice] })
        {
            await sink.WriteAsync(new AnswerEvent.Grown(choice), stop.Token);
            choice.Take();
            await sink.WriteAsync(new AnswerEvent.Closed(choice), stop.Token);
        }
        await sink.WriteAsync(new AnswerEvent.Finished(winner), stop.Token);
    }
}
