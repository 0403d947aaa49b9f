using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Writing;

/// <summary>Where HTTP ends: hands a request to the server, and sends its events in an API's format, as a stream or whole.</summary>
internal sealed class Responder(IAnswerServer server, AnswerBuffers buffers, ILogger<StreamedReply> log)
{
    /// <summary>Names the session that a request belongs to, where it is one of several.</summary>
    private const string SessionHeader = "x-mesh-session";

    /// <summary>Of a refusal: the hash of the quarantined value.</summary>
    private const string ValueHeader = "x-mesh-value";

    private const int MaxSession = 512;

    public async Task AnswerAsync(HttpContext context, AnswerRequest request, AnswerFormat format)
    {
        request = request with { Caller = Caller.Of(context).Id, CacheOwner = CacheOwner.Of(context) };
        ModelAccess.Of(context)?.Check(request.Settings);
        if (request.Settings.Kind != RequestKind.Preview && context.Request.Headers[SessionHeader].ToString() is { Length: > 0 } session)
            request = session.Length <= MaxSession ? request with { Session = session } : throw ApiErrors.Invalid(SessionHeader,
                $"Invalid '{SessionHeader}': string too long. Expected at most {MaxSession} characters, but got {session.Length} instead.", "string_above_max_length");
        if (OwnMachines.AreDemanded(context.Request))
            request = request with { Settings = request.Settings with { Ensemble = (request.Settings.Ensemble ?? new()) with { OwnMachines = true } } };
        if (request.Settings.Kind == RequestKind.Background)
            BackgroundRequests.Mark(context);
        var runsTools = request.Hosted is { HasWork: true };
        // A machine that took the stream over would have to run its calls again.
        if (runsTools)
            DoorRequests.ForbidTakeover(context);
        var replay = request.Settings.Stream ? JournalReplay.For(context) : null;
        if (replay is not null)
            request = request with { Begun = replay.Begun };
        var reply = request.Settings.Stream
            ? new StreamedReply(context, format, buffers, log, replay ?? (IStreamJournal?)JournalRecorder.For(context))
            {
                LeastLabel = runsTools ? Label.External : Label.Trusted,
            }
            : new Reply(context, format, buffers);
        try
        {
            await reply.SendAsync(server, request);
        }
        catch (QuarantinedException refused)
        {
            context.Response.Headers[ValueHeader] = refused.Hash;
            throw;
        }
        finally
        {
            reply.CountUsage();
        }
    }
}
