using System.Globalization;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Images;
using Mesh.Features.Responses;
using Mesh.Store;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>What was kept: <c>GET</c> and <c>DELETE /v1/responses/{id}</c>, its <c>input_items</c>, and <c>cancel</c>.</summary>
internal static class StoredResponseEndpoints
{
    private const int DefaultLimit = 20, MaxItems = 100;   // OpenAI's

    public static void MapStoredResponses(this IEndpointRouteBuilder app)
    {
        app.MapGet("/v1/responses/{id}", GetAsync).Produces<ResponseObject>().Describe("OpenAI",
            "Returns a response. With `stream=true`, it streams the events of a background response, behind `starting_after`.", StatusCodes.Status404NotFound);
        app.MapDelete("/v1/responses/{id}", DeleteAsync).Produces<ResponseDeleted>().Describe("OpenAI", "Deletes a stored response.", StatusCodes.Status404NotFound);
        app.MapGet("/v1/responses/{id}/input_items", ListAsync).Produces<ResponseItems>().Describe("OpenAI", "Lists the input items of a response.", StatusCodes.Status404NotFound);
        app.MapPost("/v1/responses/{id}/cancel", CancelAsync).Produces<ResponseObject>().Describe("OpenAI",
            "Cancels a background response. One that has ended is returned as it is.", StatusCodes.Status404NotFound);
    }

    private static async Task GetAsync(HttpContext context, string id, ResponseHistory history, DetachedResponses detached)
    {
        // The client for .NET sends "True".
        var isStreamed = bool.TryParse(context.Request.Query["stream"], out var asked) && asked;
        if (isStreamed && await detached.TryStreamAsync(context, id))
            return;
        if (await history.FindAsync(id, ResponseOwner.Of(context), context.RequestAborted) is not { } stored)
            await DetachedResponses.SendAsync(context, await detached.FindAsync(context, id) is { } response && !isStreamed ? response : throw NotFound(id));
        else if (isStreamed)
            throw ApiErrors.Unsupported("stream", DetachedResponses.Made(stored)
                ? "Unsupported value: the events of this response are no longer kept. Leave out 'stream'."
                : "Unsupported value: only a 'background' response can be streamed again. Leave out 'stream'.");
        else
            await context.SendJsonAsync(stored.Response.WriteTo);
    }

    private static async Task DeleteAsync(HttpContext context, string id, ResponseHistory history, ResponseStore store, DetachedResponses detached)
    {
        var stored = await history.FindAsync(id, ResponseOwner.Of(context), context.RequestAborted);
        var hadEvents = (stored is null || DetachedResponses.Made(stored)) && await detached.TryDeleteAsync(context, id);
        if (stored is null && !hadEvents)
            throw NotFound(id);
        try
        {
            await store.DeleteAsync(id, context.RequestAborted);
        }
        catch (StateStoreException e)
        {
            throw ResponseHistory.Unavailable(e);
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString(Names.Id, id);
            json.WriteString(Names.Object, ResponseNames.Response);
            json.WriteBoolean("deleted"u8, true);
            json.WriteEndObject();
        });
    }

    private static async Task ListAsync(HttpContext context, string id, ResponseHistory history, ResponseStore store)
    {
        var query = context.Request.Query;
        var limit = DefaultLimit;
        if (query["limit"] is { Count: > 0 } asked && (!int.TryParse(asked, NumberStyles.None, CultureInfo.InvariantCulture, out limit) || limit is < 1 or > MaxItems))
            throw ApiErrors.Invalid("limit", $"Invalid 'limit': expected 1 to {MaxItems}.");
        if (query["order"] is { Count: > 0 } order && order != "asc" && order != "desc")
            throw ApiErrors.Invalid("order", "Invalid value for 'order'. Supported values are: 'asc' and 'desc'.");
        var stored = await FindAsync(context, id, history);
        IReadOnlyList<(int Index, JsonElement Item)> items = [.. stored.Input.Index()];
        if (query["order"] != "asc")
            items = [.. items.Reverse()];
        if (query["after"] is { Count: > 0 } after)
            items = [.. items.SkipWhile(i => IdOf(i.Item) != after).Skip(1)];
        var page = items.Take(limit).ToArray();
        var (images, allowance) = (page.ToDictionary(i => i.Index, _ => new Dictionary<int, byte[]>()), new ImageAllowance(context.Origin.ReserveBytes));
        foreach (var image in page.SelectMany(i => stored.ImagesOf(i.Index)))
        {
            allowance.Reserve(image.Length);
            images[image.Item][image.Index] = await ResponseImages.LoadAsync(store, id, image, context.RequestAborted)
                ?? throw ApiErrors.NotFound($"An image of the response with id '{id}' is no longer stored.");
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString(Names.Object, Names.List);
            json.WriteStartArray(Names.Data);
            foreach (var (index, item) in page)
                ItemImages.Write(json, item, images[index]);
            json.WriteEndArray();
            json.WriteString("first_id"u8, page.Length > 0 ? IdOf(page[0].Item) : null);
            json.WriteString("last_id"u8, page.Length > 0 ? IdOf(page[^1].Item) : null);
            json.WriteBoolean("has_more"u8, page.Length < items.Count);
            json.WriteEndObject();
        });
    }

    private static async Task CancelAsync(HttpContext context, string id, ResponseHistory history, DetachedResponses detached)
    {
        if (await detached.CancelAsync(context, id) is { } response)
        {
            await DetachedResponses.SendAsync(context, response);
            return;
        }
        var stored = await FindAsync(context, id, history);
        if (!DetachedResponses.Made(stored))
            throw ApiErrors.Invalid("response_id", "Cannot cancel a synchronous response.", null);
        await context.SendJsonAsync(stored.Response.WriteTo);
    }

    private static string? IdOf(JsonElement item) => item.GetProperty("id").GetString();

    private static async Task<StoredResponse> FindAsync(HttpContext context, string id, ResponseHistory history) =>
        await history.FindAsync(id, ResponseOwner.Of(context), context.RequestAborted) ?? throw NotFound(id);

    private static ApiException NotFound(string id) => ApiErrors.NotFound($"Response with id '{(id.Length <= 64 ? id : id[..64])}' not found.", "response_id");
}
