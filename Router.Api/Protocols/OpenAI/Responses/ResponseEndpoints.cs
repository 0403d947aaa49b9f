using Mesh.Platform.Keys;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary><c>POST /v1/responses</c>.</summary>
internal static class ResponseEndpoints
{
    public static void MapResponses(this IEndpointRouteBuilder app)
    {
        app.MapPost("/v1/responses", CreateAsync).Describe<ResponsesRequest, ResponseObject>("OpenAI", "Creates and stores a response, returned whole or as server-sent events.");
        app.MapStoredResponses();
    }

    private static async Task CreateAsync(
        HttpContext context, SettingsReader reader, Responder responder, ResponseAnswers answers, DetachedResponses detached)
    {
        var request = await IgnoredFields.ReadAsync(context, body => ResponseRequest.Read(body, reader, new(context)));
        var (id, isStreamed) = (request.IsDetached ? ItemIds.NewResponse() : null, request.Settings.Stream);
        if (id is not null)
        {
            request = request with { Settings = request.Settings with { Stream = true } };
            // A door's machine must not go on with the stream: the id would then name two answers.
            DoorRequests.ForbidTakeover(context);
        }
        var answer = await answers.PrepareAsync(request, id, Caller.Of(context), one => responder.Prepare(context, one), context.RequestAborted);
        await (id is null ? answer(context.Origin, new HttpChannel(context)) : detached.CreateAsync(context, id, isStreamed, answer));
    }
}
