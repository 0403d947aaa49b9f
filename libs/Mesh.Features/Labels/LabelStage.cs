using Mesh.Contracts.Labels;
using Mesh.Governance.Http;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Store;

namespace Mesh.Features.Labels;

/// <summary>Joins the labels of a request's parts, refuses what is quarantined, and has the answer labelled and remembered.</summary>
public sealed class LabelStage(AnswerLabels answers, OverrideService overrides, IMeshNode node, TimeProvider time, SharedJournal shared)
    : IInferenceStage
{
    /// <exception cref="QuarantinedException">A part is quarantined, and the request names no override that allows it.</exception>
    public async Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        var (run, sink, cancellationToken) = (context.Run, context.Sink, context.Cancellation);
        if (run.Plan.Settings.Kind != RequestKind.Preview)
        {
            var (label, before) = await LabelAsync(run, cancellationToken);
            await sink.WriteAsync(new AnswerEvent.Labelled(label), cancellationToken);
            // Nobody sends the mesh's own answers back, and there are many.
            if (run.Plan.Settings.Kind == RequestKind.User)
                run.AddObserver(new Remembering(answers, new(run.Plan.Settings), label, before));
        }
        await next(context with { Sink = new SettlingSink(sink, shared) });
    }

    /// <returns>With the label, the last value of the request that is no answer.</returns>
    private async ValueTask<(AnswerLabel Label, string? Before)> LabelAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        var fields = run.Plan.Settings.Labels;
        var parts = run.Plan.Request.Input is AnswerInput.Chat
            ? run.Plan.Request.Parts
            : run.Plan.Request.Parts.Concat(PromptsOf(run).Select(text => RequestPart.Of(PartSource.People, text)));
        var label = fields.Named.Join(Label.Derived);
        var quarantined = new Dictionary<string, string>();   // hashes and reasons
        string? before = null;
        // An image is never the value before an answer: that is a text, whether or not the next turn's model sees.
        foreach (var image in run.Plan.Request.Images)
            Join(new(PartSource.Outside, image.Hash, image.Bytes.Length));
        foreach (var part in parts)
        {
            Join(part);
            if (part.Source != PartSource.Answer)
                before = part.Hash;
        }
        return (new(label, quarantined.Count == 0 ? null : await AllowAsync(run.Plan.Id, fields.Override, quarantined, cancellationToken)), before);

        void Join(RequestPart part)
        {
            var known = LabelOf(part, before, fields.Purpose);
            label = label.Join(known.Label);
            if (known.Label == Label.Quarantined)
                quarantined.TryAdd(part.Hash, known.Reason ?? "The request labels it 'quarantined'.");
        }
    }

    /// <summary>Without memories, which would give a quarantined prompt another hash.</summary>
    private static IEnumerable<string> PromptsOf(AnswerRun run) => run.Plan.Request.Added is { } added
        ? [added.OriginalTokens is { } tokens ? run.Model.RequireTokenizer().Decode([.. tokens]) : added.OriginalText!]
        : run.Plan.ForServers?.Select(request => request.Prompt + request.Suffix)
            ?? run.Plan.Prompts.Select(prompt => run.Model.RequireTokenizer().Decode(prompt.AsSpan()));

    private KnownLabel LabelOf(RequestPart part, string? before, string? purpose)
    {
        if (answers.Find(part.Hash) is { Label: Label.Quarantined } bad)
            return bad;
        var known = part.Source switch
        {
            PartSource.People => new(Label.Trusted),
            PartSource.Outside => new(Label.External),
            _ => OfAnswer(AnswerLabels.KeyOf(part.Hash, part.Length, before)),
        };
        var label = known.Label.Join(part.Named);
        return label == Label.External && IsPromoted(part.Hash, purpose) ? new(Label.Derived) : known with { Label = label };
    }

    private KnownLabel OfAnswer(string key) => answers.Find(key) ?? new(answers.OfUnknown(key));

    private bool IsPromoted(string hash, string? purpose) =>
        purpose is not null && node.Configuration?.Labels?.IsPromoted(hash, purpose, time.GetUtcNow().ToUnixTimeSeconds()) == true;

    /// <summary>An override is used up by the request that is let through with it, and by no other.</summary>
    private async Task<UsedOverride> AllowAsync(string completion, string? id, Dictionary<string, string> quarantined, CancellationToken cancellationToken)
    {
        var (hash, reason) = quarantined.First();
        if (id is not null && quarantined.Count == 1 && node.IsGoverned)
            return await overrides.UseAsync(id, hash, completion, cancellationToken);
        var way = !node.IsGoverned ? "This mesh has no governance, so no override is possible. Remove the text from the request."
            : quarantined.Count > 1 ? $"The request has {quarantined.Count} blocked texts, and an override allows only one. Remove the others."
            : $"Remove it, or create an override and send its id as 'mesh.override': mesh override {hash} --reason '...'";
        throw new QuarantinedException(hash, $"The request contains the blocked text {hash}. {reason} {way}");
    }

    /// <summary>The next turn may come after a restart or through another router, and must find an external or private answer's marks.</summary>
    private sealed class SettlingSink(IAnswerSink sink, SharedJournal shared) : IAnswerSink
    {
        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken) =>
            next is AnswerEvent.Finished ? FinishAsync(next, cancellationToken) : sink.WriteAsync(next, cancellationToken);

        private async ValueTask FinishAsync(AnswerEvent finished, CancellationToken cancellationToken)
        {
            await shared.SettleAsync(cancellationToken);
            await sink.WriteAsync(finished, cancellationToken);
        }
    }

    /// <summary>Remembers an answer by its hashes: clients send answers back, and their labels have to be known then.</summary>
    private sealed class Remembering(AnswerLabels answers, AnswerHashes hashes, AnswerLabel label, string? before) : IAnswerObserver
    {
        public void OnGrown(AnswerEvent.Grown grown) => hashes.Add(grown);

        public void OnEnd(Completion completion, Ending ending, TimeSpan held)
        {
            if (ending != Ending.Finished)
                return;
            var reason = label.Override is { } used ? $"It was generated from a blocked text that {used.Member} allowed once: {used.Reason}" : null;
            var keys = hashes.Finish(completion).Select(value => AnswerLabels.KeyOf(value.Hash, value.Length, before));
            answers.Remember(completion.Id, [.. keys.Distinct()], new(label.Label, reason));
        }
    }
}
