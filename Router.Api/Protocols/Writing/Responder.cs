using Mesh.Accounts.Limits;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>Answers a request that has been read, on its client's connection or apart from it.</summary>
internal delegate Task ReplyWriter(RequestOrigin origin, AnswerFormat format, IReplyChannel channel);

/// <summary>Hands a request to the pipeline, and sends its events in an API's format, as a stream or whole.</summary>
internal sealed class Responder(InferencePipeline pipeline, AnswerBuffers buffers, DoorUsage doors, RateLimits rates, ILogger<StreamedReply> log)
{
    /// <summary>Names the session that a request belongs to, where it is one of several.</summary>
    private const string SessionHeader = "x-mesh-session";

    /// <summary>Of a refusal: the hash of the quarantined value.</summary>
    private const string ValueHeader = "x-mesh-value";

    private const int MaxSession = 512;

    /// <param name="precondition">See <see cref="InferenceContext.Precondition"/>.</param>
    public Task AnswerAsync(HttpContext context, AnswerRequest request, AnswerFormat format, InferenceStep? precondition = null) =>
        Prepare(context, request, precondition)(context.Origin, format, new HttpChannel(context));

    /// <summary>Reads the request's headers. The result no longer needs its connection.</summary>
    public ReplyWriter Prepare(HttpContext context, AnswerRequest request, InferenceStep? precondition = null)
    {
        request = WithHeaders(request, context.Request);
        var readsAhead = request.Settings.Kind == RequestKind.ReadAhead;
        if (request.Settings.Kind == RequestKind.Background || readsAhead)
            BackgroundRequests.Mark(context);
        if (readsAhead)
            rates.CountAsReadAhead(context);
        // A machine that took the stream over would have to run its calls again.
        if (request.Hosted is { HasWork: true } || readsAhead)
            DoorRequests.ForbidTakeover(context);
        var journal = request.Settings.Stream ? JournalReplay.For(context) ?? (IStreamJournal?)JournalRecorder.For(context) : null;
        if (journal is JournalReplay replay)
            request = request with { Begun = replay.Begun };
        return Prepare(request, journal, precondition);
    }

    /// <summary>For a request that has no connection.</summary>
    public ReplyWriter Prepare(AnswerRequest request, IStreamJournal? journal = null, InferenceStep? precondition = null)
    {
        var runsTools = request.Hosted is { HasWork: true };
        var least = runsTools ? Label.External : Label.Trusted;
        return (origin, format, channel) =>
        {
            if (runsTools && request.Input is AnswerInput.Chat chat)
                format.Tools.Begin(chat.Turns);
            var reply = request.Settings.Stream
                ? new StreamedReply(channel, format, buffers, log, journal) { LeastLabel = least, TellsErrorCode = origin.Machine is not null }
                : new Reply(channel, format, buffers);
            return SendAsync(reply, channel, new(origin, request, reply, channel.Aborted) { Precondition = precondition });
        };
    }

    private static AnswerRequest WithHeaders(AnswerRequest request, HttpRequest http)
    {
        var settings = request.Settings;
        if (settings.Kind != RequestKind.Preview && http.Headers[SessionHeader].ToString() is { Length: > 0 } session)
            request = session.Length <= MaxSession ? request with { Session = session } : throw ApiErrors.Invalid(SessionHeader,
                $"Invalid '{SessionHeader}': string too long. Expected at most {MaxSession} characters, but got {session.Length} instead.", "string_above_max_length");
        if (OwnMachines.AreDemanded(http))
            settings = settings with { Ensemble = (settings.Ensemble ?? new()) with { OwnMachines = true } };
        return request with { Settings = MemoryHeaders.TurnOff(http) ? settings with { SkipsMemory = true } : settings };
    }

    private async Task SendAsync(Reply reply, IReplyChannel channel, InferenceContext context)
    {
        try
        {
            await reply.SendAsync(() => pipeline.RunAsync(context));
        }
        catch (QuarantinedException refused)
        {
            channel.Headers[ValueHeader] = refused.Hash;
            throw;
        }
        finally
        {
            // Also an answer that did not come to its end.
            if (reply.Completion is { Settings.Kind: not RequestKind.ReadAhead, Usage: var usage, Discarded: var discarded })
                doors.Count(context.Origin!.Machine, usage.Prompt + discarded.PromptTokens, usage.Completion + discarded.CompletionTokens);
        }
    }
}
