using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Mesh.Features.Responses;
using Mesh.Serving.Requests;
using Mesh.Store;
using Router.Api.Detached;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>
/// Responses with <c>background: true</c>, which has nothing to do with the low priority of <c>mesh.background</c>.
/// Each is written as a stream. Its first and last events hold the response, so nothing else is kept until it has completed.
/// </summary>
internal sealed class DetachedResponses(AnswerStarter starter, OwnAnswers own, DetachedAnswers answers, AnswerSender sender, AnswerLimits limits)
{
    /// <summary>Whether a stored response was one of these.</summary>
    public static bool Made(StoredResponse stored) => stored.Response.TryGetProperty("background", out var flag) && flag.GetBoolean();

    /// <param name="write">Streams the response of this id.</param>
    /// <exception cref="ApiException">It was refused, or it cannot be stored.</exception>
    public async Task CreateAsync(HttpContext context, string id, bool isStreamed, Func<RequestOrigin, DetachedChannel, Task> write)
    {
        var answer = await starter.TryStartAsync(context, id, Timeout.InfiniteTimeSpan, write) ?? throw ApiErrors.Busy(
            $"You have {limits.MaxRunning} background responses that have not ended. Wait for one, or cancel one.", TimeSpan.FromSeconds(5));
        try
        {
            // The client may ask any router next.
            if (!await own.FlushAsync(context.RequestAborted))
                throw ResponseHistory.Unavailable(new StateStoreException("A background response cannot be stored now."));
        }
        catch
        {
            own.Drop(answer);
            context.Response.Headers.Remove(DetachedAnswer.Header);
            throw;
        }
        var created = answer.Read(0).Events[0];
        await (isStreamed ? sender.SendFirstAsync(context, answer, LastEventAfter(created)) : SendAsync(context, ResponseIn(created)));
    }

    /// <summary>As it is now. Null: the caller has none with this id.</summary>
    public async Task<JsonNode?> FindAsync(HttpContext context, string id) =>
        ItemIds.IsResponse(id) ? await ResponseOfAsync(context, await answers.FindAsync(context, id)) : null;

    /// <inheritdoc cref="FindAsync"/>
    public async Task<JsonNode?> CancelAsync(HttpContext context, string id) =>
        ItemIds.IsResponse(id) ? await ResponseOfAsync(context, await answers.CancelAsync(context, id)) : null;

    /// <returns>False: the caller has none with this id.</returns>
    public async Task<bool> TryDeleteAsync(HttpContext context, string id) => ItemIds.IsResponse(id) && await answers.DeleteAsync(context, id);

    /// <inheritdoc cref="TryDeleteAsync"/>
    public async Task<bool> TryStreamAsync(HttpContext context, string id)
    {
        var start = AnswerSender.StartOf(context.Request);
        if (!ItemIds.IsResponse(id) || await answers.ReadEventAsync(context, id, 0) is not { } created)
            return false;
        await sender.SendAsync(context, id, start, LastEventAfter(created));
        return true;
    }

    public static Task SendAsync(HttpContext context, JsonNode response) => context.SendJsonAsync(json => response.WriteTo(json));

    private async Task<JsonNode?> ResponseOfAsync(HttpContext context, AnswerState? state)
    {
        if (state is null || await answers.ReadEventAsync(context, state.Id, state.End is { Error: null } ? state.Events - 1 : 0) is not { } text)
            return null;
        if (state.End is { Error: not null } end)
            return Ended(text, end);
        var response = ResponseIn(text);
        if (state is { End: null, Events: > 1 })
            response["status"] = "in_progress";
        return response;
    }

    /// <summary>OpenAI's clients know no event for a cancellation. They end a stream at <c>response.incomplete</c>.</summary>
    private static LastEvent LastEventAfter(byte[] created) => (end, number) =>
    {
        var type = end.IsCancelled ? "response.incomplete" : "response.failed";
        return EventText.Of(type, new JsonObject { ["type"] = type, ["sequence_number"] = number, ["response"] = Ended(created, end) });
    };

    private static JsonNode Ended(byte[] created, AnswerEnd end)
    {
        var response = ResponseIn(created);
        response["status"] = end.Status;
        if (end is { IsCancelled: false, Error: { } error })
            response["error"] = new JsonObject { ["code"] = error.Code ?? error.Type, ["message"] = error.Message };
        return response;
    }

    private static JsonNode ResponseIn(byte[] text) => EventText.DataOf(text)["response"]!.DeepClone();
}
