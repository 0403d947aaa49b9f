using System.Text.Json;
using Mesh.Features.Encoders;
using Mesh.Features.Memory.Storage;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Memory.Recall;

/// <summary>Offers the caller's memories with a request, and names those that the planner has put into the prompt.</summary>
public sealed class MemoryStage(
    KeptMemories kept, MemoryTable table, RecentAnswers recent, IKnownLabels labels, ModelDirectory models, SearchModels encoders,
    PassagePrivacy passages) : IInferenceStage
{
    private static readonly AnswerEvent.Noted LeftOut = new(MemoryNotes.LeftOut, [.. "true"u8]);

    public async Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        var (request, cancellationToken) = (context.Request, context.Cancellation);
        var isHistoryKnown = await labels.CatchUpAsync(request.Parts, cancellationToken);
        if (context.Origin is not null)
            context = context with { Request = request = passages.Apply(context.Origin.Caller, request) };
        // Another mesh asks for all its users with one key.
        if (request.Settings.Kind is not (RequestKind.User or RequestKind.ReadAhead) || context.Origin is not { IsOtherMesh: false } origin)
        {
            await next(context);
            return;
        }
        var (caller, question) = (origin.Caller, AskedQuestion.Of(request));
        var searches = !request.Settings.SkipsMemory && !caller.IsGuest && AskedQuestion.AllowsMemories(request)
            && (question is not null || request.Input is AnswerInput.Chat);
        if (request.Settings.Kind == RequestKind.ReadAhead)
        {
            // Its question will have the earlier turns' memories again.
            var had = searches && request.Input is AnswerInput.Chat chat ? await kept.PlaceKeptAsync(caller, chat, cancellationToken) : [];
            await next(had is [] ? context : context with { Request = Add(request, had, 0, last: null) with { Fallback = request } });
            return;
        }
        if (searches && table.MayHaveAnyFor(caller) && encoders.NeedsWorker)
            await WakeAsync(context);
        var (placements, areMissing) = searches ? await kept.PlaceAsync(caller, request.Input, question, cancellationToken) : ([], false);
        Placement[] all = [.. placements.Where(one => one.Memories.Length > 0)], earlier = Array.FindAll(all, one => one.Question != question);
        var (isPrivate, staysHome) = isHistoryKnown ? recent.HistoryOf(caller, request) : (true, true);
        (isPrivate, staysHome) = (isPrivate || request.IsPrivate || earlier.Length > 0, staysHome || StaysHome(earlier));
        var mayHaveMemories = isPrivate || all.Length > 0 || table.MayHaveAnyFor(caller);
        request = request with { IsPrivate = isPrivate || request.IsPrivate };
        var choices = ChoicesOf(all, earlier);
        var offer = staysHome ? request.AtHome() with { Fallback = request } : request;
        foreach (var (i, choice) in choices.Index().Reverse())
            offer = Add(staysHome || StaysHome(choice) ? request.AtHome() : request, choice, i, question) with { Fallback = offer };
        var sink = new NamingSink(context.Sink, completion =>
        {
            var used = completion.Request.Added is { } added ? choices[added.Selection] : [];
            recent.Add(caller, completion.Id, question, isPrivate || used.Length > 0, [.. earlier.Union(used)], mayHaveMemories);
            kept.Record(placements.Select(one => Array.Find(used, taken => taken.Question == one.Question) ?? one with { Memories = [] }), mayHaveMemories);
            var areLeftOut = areMissing || used.Sum(one => one.Memories.Length) < all.Sum(one => one.Memories.Length);
            return [NoteOf(Array.Find(used, one => one.Question == question)?.Memories ?? []), areLeftOut ? LeftOut : null];
        });
        await next(context with { Request = offer, Sink = sink });
    }

    /// <summary>A request that needs a fleet's first worker waits for it before the search, which is better with one. No other request waits.</summary>
    private async Task WakeAsync(InferenceContext context)
    {
        var (request, meter, cancellationToken) = (context.Request, context.Meter, context.Cancellation);
        var own = request.Settings.Ensemble;
        var needs = new ModelNeeds(ModelUse.Write, own?.Experts) { Meter = meter, Requester = request.Requester, OwnMachines = own is { OwnMachines: true } };
        var waking = models.WakeAsync(request.Settings.Model, needs, cancellationToken);
        if (!waking.IsCompleted)
            await context.TellOfWaitAsync();
        await waking;
        await encoders.LoadAsync(cancellationToken);
    }

    /// <summary>Where not all fit or may go to the model, those of the last question matter most, and one of them is better than none.</summary>
    private static Placement[][] ChoicesOf(Placement[] all, Placement[] earlier)
    {
        if (all.Except(earlier).SingleOrDefault() is not { } last)
            return all is [] ? [] : [all];
        Placement[][] singles = last.Memories is [_] ? [] : [.. last.Memories.Select(Placement[] (memory) => [last with { Memories = [memory] }])];
        return earlier is [] ? [all, .. singles] : [all, [last], .. singles, earlier];
    }

    private static bool StaysHome(Placement[] placements) => placements.Any(one => one.Memories.Any(memory => !memory.UntrustedMachines));

    private static AnswerRequest Add(AnswerRequest request, Placement[] placements, int selection, AskedQuestion? last)
    {
        var added = Enumerable.Reverse(placements).Aggregate(request, (later, one) => one.Question.AddTo(later, one.Memories));
        return added with
        {
            Added = added.Added! with { Selection = selection, AreEarlier = placements.All(one => one.Question != last) },
            IsPrivate = true,
        };
    }

    private AnswerEvent.Noted? NoteOf(StoredMemory[] used) => used.Length == 0 ? null : new(MemoryNotes.Used, JsonSerializer.SerializeToUtf8Bytes(
        used.Select(memory => new UsedMemory(memory.Id, memory.Question, memory.Correction, table.Shared().Contains(memory.Id))), JsonSerializerOptions.Web));

    /// <summary>Names the memories once it is certain that the answer uses them.</summary>
    private sealed class NamingSink(IAnswerSink sink, Func<Completion, AnswerEvent.Noted?[]> onStart) : IAnswerSink
    {
        private AnswerEvent.Started? _held;
        private bool _hasStarted;

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken) =>
            _hasStarted ? sink.WriteAsync(next, cancellationToken) : BeginAsync(next, cancellationToken);

        private async ValueTask BeginAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            // Another server refuses a long prompt only after the start. Until it answers, the stream is just kept alive.
            if (next is AnswerEvent.Started { Completion: { Tokenizer: null, Request.Added: not null } } early)
                (_held, next) = (early, new AnswerEvent.Loading());
            else if ((_held ?? next) is AnswerEvent.Started started)
            {
                _hasStarted = true;
                foreach (var note in onStart(started.Completion).OfType<AnswerEvent.Noted>())
                    await sink.WriteAsync(note, cancellationToken);
                if (_held is not null)
                    await sink.WriteAsync(_held, cancellationToken);
            }
            await sink.WriteAsync(next, cancellationToken);
        }
    }
}
