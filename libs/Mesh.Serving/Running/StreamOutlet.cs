using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Metering;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>Where a choice's events go.</summary>
internal interface IChoiceOutlet
{
    ValueTask WriteAsync(AnswerEvent.Grown grown, CancellationToken cancellationToken);

    ValueTask WriteProgressAsync(AnswerEvent.Progressed progressed, CancellationToken cancellationToken);
}

/// <summary>Lets the choices of a stream take turns at its sink, and gives up the request's places in the queue while the reader is behind.</summary>
internal sealed class StreamOutlet(AnswerRun run, Completion completion, IAnswerSink sink, QueueSlot slot) : IChoiceOutlet, IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Also without news: while another choice waits here for the reader, this one waits too, so that none works without a place for long.</summary>
    public async ValueTask WriteAsync(AnswerEvent.Grown grown, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var choice = grown.Choice;
            if (choice.TakeWithdrawal() is { IsEmpty: false } withdrawal)
                grown = grown with { Withdrawal = withdrawal };
            foreach (var observer in run.Observers)
                observer.OnGrown(grown);
            await HandOver(grown, cancellationToken);
            if (choice.HasNews)
                choice.Take();
            if (choice.Finish != FinishReason.None)
                await HandOver(new AnswerEvent.Closed(choice), cancellationToken);
            await RegainSlotAsync(cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask WriteProgressAsync(AnswerEvent.Progressed progressed, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await HandOver(progressed, cancellationToken);
            await RegainSlotAsync(cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async ValueTask RegainSlotAsync(CancellationToken cancellationToken)
    {
        if (!slot.HasLeft || completion.IsFinished)
            return;
        using (run.Model.Meter.Measure(RequestPhase.QueueAgain))
            await slot.ReturnAsync(cancellationToken);
        CompletionSpan.OnSlot();
    }

    private ValueTask HandOver(AnswerEvent next, CancellationToken cancellationToken)
    {
        var written = sink.WriteAsync(next, cancellationToken);
        return written.IsCompleted ? written : PauseAsync(written);
    }

    private async ValueTask PauseAsync(ValueTask written)
    {
        slot.Leave();
        CompletionSpan.OnPause();
        using (run.Model.Meter.Measure(RequestPhase.Client))
            await written;
    }
}
