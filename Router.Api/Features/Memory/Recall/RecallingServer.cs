using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Features.Memory.Storage;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Recall;

/// <summary>
/// Adds the caller's memories to a request before it is planned. If the request is refused with them, it is answered without: they may not fit the context,
/// or only untrusted machines may have the model.
/// </summary>
internal sealed class RecallingServer(ModelServer server, KeptMemories kept, MemoryTable table, RecentAnswers recent, IHttpContextAccessor http) : IAnswerServer
{
    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var context = http.HttpContext!;
        var isOff = MemoryHeaders.TurnOff(context.Request) || request.Settings.SkipsMemory;
        // Another mesh asks for all its users with one key.
        if (request.Settings.Kind != RequestKind.User || OtherMeshes.Sent(context.Request))
        {
            await server.AnswerAsync(request, sink, cancellationToken);
            return;
        }
        var (caller, question) = (Caller.Of(context), AskedQuestion.Of(request));
        var placements = isOff || !AskedQuestion.AllowsMemories(request) || (question is null && request.Input is not AnswerInput.Chat) ? []
            : await kept.PlaceAsync(caller, request.Input, question, cancellationToken);
        Placement[] all = [.. placements.Where(one => one.Memories.Length > 0)], earlier = Array.FindAll(all, one => one.Question != question);
        var (isPrivate, staysHome) = recent.HistoryOf(caller, request);
        (isPrivate, staysHome) = (isPrivate || earlier.Length > 0, staysHome || StaysHome(earlier));
        // A turn without a memory has the owner too, so that it shares its history with the private turns around it.
        if (isPrivate || all.Length > 0 || table.MayHaveAnyFor(caller))
            request = request with { IsPrivate = isPrivate, CacheOwner = PrivateCache.OwnerOf(caller), PublicStart = isPrivate ? PrivateCache.BeforeHistory(request.Input) : null };
        // Where not all fit, those of the last question matter most.
        Placement[][] choices = all.Length == 0 ? [] : earlier.Length == 0 || earlier.Length == all.Length ? [all] : [all, [.. all.Except(earlier)], earlier];
        foreach (var choice in choices)
            if (await TryAsync(choice, staysHome || StaysHome(choice), isLast: false))
                return;
        if (!staysHome || !await TryAsync([], ownMachines: true, isLast: false))
            await TryAsync([], ownMachines: false, isLast: true);

        async Task<bool> TryAsync(Placement[] used, bool ownMachines, bool isLast)
        {
            var named = Array.Find(used, one => one.Question == question)?.Memories ?? [];
            var asked = used.Length > 0 ? Add(request, used, areEarlier: named.Length == 0) : request;
            if (ownMachines)
                asked = asked with { Settings = asked.Settings with { Ensemble = (asked.Settings.Ensemble ?? new()) with { OwnMachines = true } } };
            var attempt = new Attempt(sink, NoteOf(named), mayBeRefused: used.Length > 0, id =>
            {
                recent.Add(caller, id, question, asked.IsPrivate, [.. earlier.Union(used)]);
                kept.Record(placements.Select(one => used.Contains(one) ? one : one with { Memories = [] }));
            });
            try
            {
                await server.AnswerAsync(asked, attempt, cancellationToken);
                return true;
            }
            catch (ApiException refusal) when (!isLast && !attempt.HasStarted && refusal is { Kind: not ErrorKind.Busy, Code: not ApiErrors.MeshHalted })
            {
                return false;
            }
        }
    }

    private static bool StaysHome(Placement[] placements) => placements.Any(one => one.Memories.Any(memory => !memory.UntrustedMachines));

    private static AnswerRequest Add(AnswerRequest request, Placement[] placements, bool areEarlier)
    {
        var added = Enumerable.Reverse(placements).Aggregate(request, (later, one) => one.Question.AddTo(later, one.Memories));
        return added with
        {
            Added = added.Added! with { AreEarlier = areEarlier },
            IsPrivate = true,
            PublicStart = request.IsPrivate ? request.PublicStart : PrivateCache.Before(request.Input, placements[0].Question.Position),
        };
    }

    private AnswerEvent.Noted? NoteOf(StoredMemory[] used) => used.Length == 0 ? null : new(MemoryHeaders.Note, JsonSerializer.SerializeToUtf8Bytes(
        used.Select(memory => new UsedMemory(memory.Id, memory.Question, memory.Correction, table.Shared().Contains(memory.Id))), JsonSerializerOptions.Web));

    /// <summary>Names the memories once it is certain that the answer uses them.</summary>
    private sealed class Attempt(IAnswerSink sink, AnswerEvent.Noted? note, bool mayBeRefused, Action<string> onStart) : IAnswerSink
    {
        private AnswerEvent.Started? _held;

        public bool HasStarted { get; private set; }

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken) =>
            HasStarted ? sink.WriteAsync(next, cancellationToken) : BeginAsync(next, cancellationToken);

        private async ValueTask BeginAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            // Another server refuses a long prompt only after the start. Until it answers, the stream is just kept alive.
            if (mayBeRefused && next is AnswerEvent.Started { Completion.Tokenizer: null } early)
                (_held, next) = (early, new AnswerEvent.Loading());
            else if ((_held ?? next) is AnswerEvent.Started started)
            {
                HasStarted = true;
                onStart(started.Completion.Id);
                if (note is not null)
                    await sink.WriteAsync(note, cancellationToken);
                if (_held is not null)
                    await sink.WriteAsync(_held, cancellationToken);
            }
            await sink.WriteAsync(next, cancellationToken);
        }
    }
}
