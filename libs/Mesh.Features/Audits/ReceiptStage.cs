using System.Collections.Concurrent;
using Mesh.Contracts.Labels;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Acts;
using Mesh.Serving;
using Mesh.Serving.Answers;

namespace Mesh.Features.Audits;

/// <summary>Ends an answer with its receipt, where the request asks for one and people govern. It stands before the stage of labels, whose event it reads.</summary>
public sealed class ReceiptStage(ReceiptService receipts, TimeProvider time) : IInferenceStage
{
    public Task InvokeAsync(InferenceContext context, InferenceStep next) =>
        context.Run.Plan.Settings.Receipt ? WithReceiptAsync(context, next) : next(context);

    private async Task WithReceiptAsync(InferenceContext context, InferenceStep next)
    {
        var (run, sink) = (context.Run, context.Sink);
        var (notes, began) = (new Notes(sink, new(run.Plan.Settings)), time.GetTimestamp());
        run.AddObserver(notes);
        await next(context with { Sink = notes });
        using var stop = run.Model.StopWith(context.Cancellation);
        string[] images = [.. run.Plan.Request.Images.Select(image => image.Hash)];
        if (await receipts.MakeAsync(notes.Completion!, notes.Label, notes.TextHashes(), images, notes.Weights, began, stop.Token) is { } receipt)
            await sink.WriteAsync(new AnswerEvent.Receipt(receipt.ToJson()), stop.Token);
    }

    /// <summary>What a receipt says, as it becomes known.</summary>
    private sealed class Notes(IAnswerSink sink, AnswerHashes hashes) : IAnswerSink, IAnswerObserver
    {
        private readonly ConcurrentDictionary<(CompletionChoice? Of, ExpertPeer Replica), double> _weights = [];

        public Label Label { get; private set; }
        public Completion? Completion { get; private set; }

        /// <summary>Every replica that was given the text, and what it weighed in all tokens that were sent.</summary>
        public Dictionary<ExpertPeer, double> Weights => _weights
            .GroupBy(one => one.Key.Replica, one => Completion!.Choices.Contains(one.Key.Of) ? one.Value : 0)
            .ToDictionary(all => all.Key, Enumerable.Sum);

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            if (next is AnswerEvent.Labelled(var label))
                Label = label.Label;
            return sink.WriteAsync(next, cancellationToken);
        }

        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => Completion = completion;

        public IChoiceObserver Observe(Completion completion, CompletionChoice choice) => new Weigher(this, choice);

        public void OnGrown(AnswerEvent.Grown grown) => hashes.Add(grown);

        public void OnRead(ExpertPeer replica) => _weights.TryAdd((null, replica), 0);

        /// <summary>See <see cref="AnswerStatement.Texts"/>.</summary>
        public string[] TextHashes()
        {
            var values = hashes.Finish(Completion!).ToDictionary(value => (value.Choice, value.Call), value => value.Hash);
            return [.. Completion!.Best.SelectMany(choice =>
                choice.Calls.SelectMany(call => new[] { ValueHash.Of(call.Name), Of(choice, call.Index) }).Prepend(Of(choice, AnswerHashes.Text)))];

            string Of(CompletionChoice choice, int call) => values.GetValueOrDefault((choice.Index, call)) ?? ValueHash.Of("");
        }

        private sealed class Weigher(Notes notes, CompletionChoice choice) : IChoiceObserver
        {
            public void OnAsked(ExpertPeer replica) => notes.OnRead(replica);

            public void OnWeight(ExpertPeer replica, float weight, int tokens) => notes._weights.AddOrUpdate(
                (choice, replica), static (_, part) => part, static (_, sum, part) => sum + part, (double)(weight * tokens));
        }
    }
}
